/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.log.Logs;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.server.autopilot.Instance.Stage;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.datadir.RecoverRequests.State;
import dev.quorate.server.node.Position;
import dev.quorate.server.node.SurvivorLog;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether {@code force-new-cluster} or {@code quoratectl recover} acts, from what the other instances report.
 * Not thread-safe.
 */
final class ForcedRecovery {
    static final String NO_DATA = "this instance has no data, or has not received the whole log of its cluster";
    static final String ELSEWHERE = ". Recover another instance, or use --initial-snapshot";

    final SurvivorLog log;
    private final @Nullable Request request; // null for the setting
    private final boolean exports;
    private final SeedCalls calls;
    private final LocalInstance self;
    private final SortedMap<String, Report> others = new TreeMap<>();

    private ForcedRecovery(SeedCalls calls, @Nullable Request request, SurvivorLog log) {
        this.calls = calls;
        this.request = request;
        this.log = log;
        self = calls.self;
        exports = !self.isSeed() || log.isRemoved(log.lastIndex());
    }

    /** @throws AutopilotException if this instance cannot become the only voter; nothing was written then */
    static ForcedRecovery ofSetting(SeedCalls calls) {
        if (!calls.self.isSeed()) {
            throw refusal(
                    "this instance is no seed, and only seeds vote: remove the setting here. If the quorum is lost,"
                            + " run \"quoratectl recover\"");
        }
        SurvivorLog log = calls.self.store().readLog();
        if (log != null && log.isRemoved(log.lastIndex())) {
            throw refusal("the log has the removal of this member. Remove the setting, and run \"quoratectl recover\"");
        } else if (log == null || !isWhole(log)) {
            throw refusal("this instance has not received the whole log of its cluster. Force another seed, or use"
                    + " --initial-snapshot");
        }
        return new ForcedRecovery(calls, null, log);
    }

    /** Returns null after refusing a request for which this instance has no data. */
    static @Nullable ForcedRecovery ofRequest(SeedCalls calls, Request request, boolean hasFormat) {
        LocalInstance self = calls.self;
        Instance own = self.stored();
        Repair repair = own == null ? Repair.NONE : own.repair();
        SurvivorLog log = repair.equals(Repair.NONE) ? self.store().readLog() : null;
        if (!hasFormat) {
            self.store()
                    .requests()
                    .respond(
                            request,
                            State.REFUSED,
                            "a recovery needs snapshots: add quorate-storage-bbolt to the class path");
            return null;
        } else if (log != null && (isWhole(log) || log.isRemoved(log.lastIndex()))) {
            self.store().requests().respond(request, State.ACCEPTED, "listening for the other instances");
            return new ForcedRecovery(calls, request, log);
        }
        String reason = switch (repair.step()) {
            case CORRUPT -> "the data of this instance is corrupt" + ELSEWHERE;
            case EXPORTED -> "this instance " + repair.file().describe() + " already: use it with --initial-snapshot";
            default -> NO_DATA + ELSEWHERE;
        };
        self.store().requests().respond(request, State.REFUSED, reason);
        return null;
    }

    private static boolean isWhole(SurvivorLog log) {
        ConfState members = log.membersAt(log.lastIndex());
        return members.voters().contains(log.memberId()) || members.learners().contains(log.memberId());
    }

    private static AutopilotException refusal(String reason) {
        return new AutopilotException(SurvivorLog.REFUSED + reason);
    }

    /** Returns the URLs of the other voters that the seeds' list lacks, as during a change of that list. */
    List<String> unlistedUrls() {
        Map<Long, List<String>> urls = log.peerUrls();
        return log.membersAt(log.lastIndex()).voters().stream()
                .filter(id -> id != log.memberId())
                .flatMap(id -> urls.getOrDefault(id, List.of()).stream())
                .filter(url -> self.seeds().members().values().stream().noneMatch(listed -> listed.contains(url)))
                .toList();
    }

    /** Returns whether this instance may become the only voter. */
    boolean isForcing() {
        return request != Request.CHECK && !exports;
    }

    /** Acts, refuses, or leaves that to the next round. Returns whether it has decided. */
    boolean decide(SeedResponses responses, boolean hasListened) {
        others.putAll(calls.reports(responses));
        if (request == null) {
            others.keySet().retainAll(self.seeds().members().keySet());
        }
        LogComparison logs =
                new LogComparison(self.now(), Position.of(log, log.lastIndex()), request != null, exports, others);
        Optional<String> objection = logs.objection().or(this::quorum);
        if (request != null) {
            objection = objection.or(responses::mayHideQuorum);
            if (objection.isPresent() || hasListened) { // only then the learners have called
                respond(request, logs, responses, objection);
            }
            return objection.isPresent() || hasListened;
        } else if (objection.isPresent()) {
            self.dropForce(objection.get());
            return true;
        } else if (!responses.refusals().isEmpty()) {
            throw refusal(responses.mayHideQuorum().orElseThrow());
        } else if (hasListened || responses.isComplete()) {
            force(responses);
            return true;
        }
        return false;
    }

    private void respond(Request asked, LogComparison logs, SeedResponses responses, Optional<String> objection) {
        if (self.isForcing()) {
            self.dropForce("quoratectl recover has decided in its place");
        }
        if (!logs.respond(self.store().requests(), asked, responses, objection)) {
            return;
        } else if (exports) {
            self.export();
        } else {
            force(responses);
        }
    }

    private void force(SeedResponses responses) {
        self.force(log, request == null ? Repair.NONE : Repair.of(Repair.Step.BUMP));
        String former = Long.toHexString(log.clusterId());
        calls.actions.report(
                Actions.Kind.FORCE,
                Long.toHexString(self.now().clusterId()),
                "no quorum of cluster " + former + " is reachable");
        Logs.of(ForcedRecovery.class)
                .atWarn()
                .addKeyValue("former-cluster-id", former)
                .addKeyValue("last-index", log.lastIndex())
                .addKeyValue("seeds", responses.describe())
                .log((request == null ? "force-new-cluster" : "the recovery")
                        + " continues with the whole log of this member, under a new cluster id."
                        + " Writes that had not reached it are lost"
                        + (request == null ? ". Remove the setting at the next restart" : ""));
    }

    /** A change that may not be committed makes the quorum harder to reach, so that a stuck cluster can be forced. */
    private Optional<String> quorum() {
        Set<Long> certain = new HashSet<>(log.membersAt(log.commitIndex()).voters());
        if (self.now().founder() && log.commitIndex() < self.now().members().size()) { // the first write is torn
            self.now().members().forEach(founder -> certain.add(founder.id()));
        }
        Set<Long> voters = new HashSet<>(log.membersAt(log.lastIndex()).voters());
        Set<Long> last = Set.copyOf(voters);
        voters.addAll(certain);
        certain.retainAll(last);
        int votersMax = Math.max(voters.size(), self.seeds().members().size());
        int reachable = self.now().stage() == Stage.MEMBER && certain.contains(log.memberId()) ? 1 : 0;
        for (Report seed : others.values()) {
            Instance other = seed.instance();
            boolean votes = certain.contains(other.id()) || other.votes();
            if (votes && other.stage() == Stage.MEMBER && other.clusterId() == log.clusterId()) {
                voters.add(other.id());
                reachable++;
            }
        }
        return reachable > Math.min(voters.size(), votersMax) / 2
                ? Optional.of("a majority of the voters is reachable and has its data")
                : Optional.empty();
    }
}
