/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.schema.Buckets;
import dev.quorate.server.autopilot.decision.IdentityDecision;
import dev.quorate.server.autopilot.state.Instance;
import dev.quorate.server.autopilot.state.Instance.Stage;
import dev.quorate.server.autopilot.state.Repair;
import dev.quorate.server.autopilot.state.Report;
import dev.quorate.server.autopilot.state.Survey;
import dev.quorate.server.raft.SurvivorLog;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@linkplain SurvivorLog#isPlain plain store} that is started with the settings of a cluster (ADR 0041). As the only
 * voter, it would elect itself at once, so it asks the seeds before Raft starts. Confined to the starting thread.
 */
final class Growth {
    private final Autopilot.Parts parts;
    private final SurvivorLog log;
    private final boolean keepsIdentity;

    private Growth(Autopilot.Parts parts, SurvivorLog log) {
        this.parts = parts;
        this.log = log;
        Member row = log.rows().member(log.memberId());
        keepsIdentity = (row == null || row.name().equals(parts.self().config().name()))
                && IdentityDecision.areSame(
                        log.peerUrls().getOrDefault(log.memberId(), List.of()),
                        parts.self().peerUrls());
    }

    /**
     * Inspects data that has no record. Returns null unless it is a plain store, and the settings are those of another
     * member or name other seeds.
     *
     * @throws AutopilotException if no other instance could join the store
     */
    static @Nullable Growth begin(Autopilot.Parts parts, boolean hasSnapshotFormat) {
        LocalInstance self = parts.self();
        SurvivorLog log = parts.ports().store().readLog();
        if (log == null || !log.isPlain()) {
            return null;
        } else if (!self.isSeed()) {
            throw new AutopilotException(Sentences.plainLearner(self));
        }
        Growth growth = new Growth(parts, log);
        boolean isOnlySeed = self.seeds().members().size() == 1;
        if (growth.keepsIdentity && isOnlySeed) {
            return null;
        } else if (!growth.keepsIdentity && !isOnlySeed) {
            growth.checkJoinable(hasSnapshotFormat);
        }
        parts.steps().beginGrowth();
        return growth;
    }

    private void checkJoinable(boolean hasSnapshotFormat) {
        LocalInstance self = parts.self();
        if (!hasSnapshotFormat) {
            throw new AutopilotException(Sentences.growthWithoutFormat(self));
        } else if (!MembershipReconciler.verifiesPeers(self.config().peers()) && isAuthEnabled()) {
            throw new AutopilotException(Sentences.growthWithoutCertificates(self));
        }
    }

    private boolean isAuthEnabled() {
        Bytes on = Bytes.wrap(new byte[] {1});
        return parts.ports().store().withStore((rows, none) -> on.equals(rows.get(Buckets.AUTH, Buckets.AUTH_ENABLED)));
    }

    /**
     * Acts on the answers of a round, or reports what it waits for.
     *
     * @param callers the requests of the instances that have called recently
     * @param hasListened whether the peer port has been open long enough for each running instance to call
     * @throws AutopilotException if another instance has data
     */
    void decide(Survey survey, List<Report> callers, boolean hasListened) {
        List<String> holders = Stream.concat(
                        survey.instances(), callers.stream().map(Report::instance))
                .filter(other -> other.id() != parts.self().now().id() && !isEmpty(other))
                .map(Instance::name)
                .distinct()
                .toList();
        if (!holders.isEmpty()) {
            throw new AutopilotException(Sentences.growthBesideData(parts.self(), holders));
        }
        // A store that keeps its name and peer URLs is a member as it is, and so need not wait for absent seeds.
        // A stalled seed is not absent, and may hold a store that serves.
        boolean areOthersAbsent =
                survey.refusals().isEmpty() && survey.stalled().isEmpty();
        boolean isAnswered = keepsIdentity ? areOthersAbsent : survey.isComplete();
        if (!isAnswered) {
            parts.notices().waitFor(Sentences.growthWaits(survey), Sentences.growthRemedy(survey));
        } else if (hasListened && keepsIdentity) {
            parts.steps().adopt(log.memberId(), log.clusterId(), null);
        } else if (hasListened) {
            parts.steps().grow(log);
        }
    }

    /** An instance that has exported its data has the stage {@code EMPTY} too. */
    private static boolean isEmpty(Instance other) {
        return other.stage() == Stage.EMPTY && other.repair().equals(Repair.NONE);
    }
}
