/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.feature.autopilot.decision.IdentityDecision;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.raft.SurvivorLog;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@linkplain SurvivorLog#isPlain plain store} that is started with the settings of a cluster (ADR 0041). As the only
 * voter, it would elect itself at once, so it asks the seeds before Raft starts. An embedded store of one member does
 * so even if it has had a name of its own, or has been the only seed. Confined to the starting thread.
 */
final class Growth {
    private final Autopilot.Parts parts;
    private final SurvivorLog log;
    private final boolean keepsIdentity;
    private final boolean embedded;
    private final @Nullable Instance record; // of a store that has been the only seed

    private Growth(Autopilot.Parts parts, SurvivorLog log, boolean embedded) {
        this.embedded = embedded;
        record = parts.self().stored();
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
    static @Nullable Growth begin(Autopilot.Parts parts, boolean hasSnapshotFormat, boolean embedded) {
        LocalInstance self = parts.self();
        SurvivorLog log = parts.ports().store().readLog();
        if (log == null || !log.hasAlwaysBeenAlone()) {
            return null;
        }
        Growth growth = new Growth(parts, log, embedded);
        if (!log.isPlain() && !(embedded && growth.keepsIdentity)) {
            return null;
        } else if (!self.isSeed()) {
            throw new AutopilotException(Sentences.plainLearner(self));
        }
        boolean isOnlySeed = self.seeds().members().size() == 1;
        if (growth.keepsIdentity && isOnlySeed) {
            return null;
        } else if (!growth.keepsIdentity && !isOnlySeed) {
            growth.checkJoinable(hasSnapshotFormat);
        }
        parts.steps().beginGrowth();
        return growth;
    }

    /** Inspects data that has a record. Returns null unless its only member has got a list of several seeds. */
    static @Nullable Growth beginFromOneSeed(Autopilot.Parts parts) {
        LocalInstance self = parts.self();
        Instance own = self.now();
        String agreed = own.agreedSeeds();
        boolean grows = own.stage() == Stage.MEMBER
                && own.repair().equals(Repair.NONE)
                && !self.hasMoved()
                && self.seeds().members().size() > 1
                && (agreed.isEmpty() || InitialCluster.parse(agreed).members().size() == 1);
        SurvivorLog log = grows ? parts.ports().store().readLog() : null;
        if (log == null
                || !log.peerUrls().keySet().equals(Set.of(own.id()))
                || (agreed.isEmpty() && !log.rows().removed().isEmpty())) { // as after a forced recovery
            return null;
        }
        Growth growth = new Growth(parts, log, true);
        self.setGrowing(own);
        return growth;
    }

    private void checkJoinable(boolean hasSnapshotFormat) {
        LocalInstance self = parts.self();
        if (!hasSnapshotFormat) {
            throw new AutopilotException(Sentences.growthWithoutFormat(self));
        } else if (!MembershipReconciler.verifiesPeers(self.config()) && isAuthEnabled()) {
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
        List<Instance> holders = Stream.concat(
                        survey.instances(), callers.stream().map(Report::instance))
                .filter(other -> !isSelf(other) && !isEmpty(other) && !isFormerMember(other))
                .toList();
        if (!holders.isEmpty()) {
            List<String> names = holders.stream().map(Instance::name).distinct().toList();
            throw new AutopilotException(
                    holders.stream().anyMatch(this::isRelated)
                            ? Sentences.earlierCopy(parts.self(), names)
                            : Sentences.growthBesideData(parts.self(), names));
        }
        // A server that keeps its name and peer URLs is a member as it is, and so need not wait for absent seeds.
        // A stalled seed is not absent, and may hold a store that serves.
        boolean areOthersAbsent =
                survey.refusals().isEmpty() && survey.stalled().isEmpty();
        boolean isAnswered = (keepsIdentity && !embedded) ? areOthersAbsent : survey.isComplete();
        if (!isAnswered) {
            parts.notices().waitFor(Sentences.growthWaits(survey), Sentences.growthRemedy(survey));
        } else if (hasListened && record != null) {
            parts.self().setStored(record);
        } else if (hasListened && keepsIdentity) {
            parts.steps().adopt(log.memberId(), log.clusterId(), null);
        } else if (hasListened) {
            parts.steps().grow(log);
        }
    }

    /** Stores that have begun as plain ones share a member ID. */
    private boolean isSelf(Instance other) {
        Instance own = parts.self().now();
        return other.id() == own.id() && other.name().equals(own.name());
    }

    private boolean isRelated(Instance other) {
        return record != null && other.lineage().isRelatedTo(record.lineage());
    }

    /** An instance that has left this cluster joins it again with its old data. */
    private boolean isFormerMember(Instance other) {
        return isRelated(other)
                && (other.stage() == Stage.REJOINING || log.rows().removed().contains(other.id()));
    }

    /** An instance that has exported its data has the stage {@code EMPTY} too. */
    private static boolean isEmpty(Instance other) {
        return other.stage() == Stage.EMPTY && other.repair().equals(Repair.NONE);
    }
}
