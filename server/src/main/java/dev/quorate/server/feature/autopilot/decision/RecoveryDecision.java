/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.decision;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.member.digest.ComparisonRecord;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Position;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether {@code quoratectl recover} or {@code force-new-cluster} acts on this instance, the survivor.
 *
 * <p>A recovery gives up the writes that the survivor lacks. So it is refused if a quorum is reachable or may be
 * working, and if a reachable instance has a newer log. Outvoted data neither survives, nor counts as a newer log. It
 * deletes no data of other instances, and keeps the whole log of the survivor.
 *
 * @param end the last entry in the survivor's log, or in the copy that stands in for that log
 * @param exports whether the survivor cannot vote, so that a recovery writes a snapshot instead
 * @param others the latest report of each other instance that has answered or called, by name
 * @param survey the answers of the last round
 * @param verdicts the encoded {@link ComparisonRecord} that lies with the survivor's data
 */
@API(status = API.Status.INTERNAL)
public record RecoveryDecision(
        Trigger trigger,
        Instance own,
        Position end,
        boolean exports,
        SortedMap<String, Report> others,
        Survey survey,
        Bytes verdicts) {
    /** What has asked for the recovery. */
    public enum Trigger {
        /** The setting {@code force-new-cluster}. */
        FLAG,
        /** {@code quoratectl recover} without {@code --yes}, which only compares the logs. */
        CHECK,
        /** {@code quoratectl recover --yes}. */
        RECOVER
    }

    /** What the survivor does. */
    public enum Action {
        /** It asks again, since instances with data may still call. */
        LISTEN,
        /** It gives the reason of the refusal, and goes on without a recovery. */
        REFUSE,
        /** It exits with the reason of the refusal. */
        STOP,
        /** It tells the operator what a recovery would do. */
        DESCRIBE,
        /** It restarts, since only a stopped member can check or change its data. The startup then decides again. */
        RESTART,
        /** It continues its log as the only voter, under a new cluster id. */
        FORCE,
        /** It gives up its id, and writes its data to a snapshot. */
        EXPORT
    }

    /** Why a recovery is refused. */
    public enum Reason {
        NO_SNAPSHOT_FORMAT,
        NO_DATA,
        CORRUPT,
        ALREADY_EXPORTED,
        FLAG_ON_LEARNER,
        FLAG_ON_REMOVED_MEMBER,
        FLAG_ON_PARTIAL_LOG,
        OUTVOTED,
        OWN_LEADER,
        MAJORITY_REACHABLE,
        /** A seed runs with other settings. It does not answer, but may be part of a quorum. */
        OTHER_SETTINGS,
        OTHER_HAS_LEADER,
        OTHER_HAS_LATER_RECOVERY,
        OTHER_HAS_NEWER_LOG,
        OTHER_CAN_VOTE,
        OTHER_RECOVERS_TOO
    }

    /**
     * A reason, and the instance that it concerns.
     *
     * @param name the instance that causes the refusal; empty if the reason concerns no single other instance
     */
    public record Refusal(Reason reason, String name) {}

    /**
     * The decision of one round.
     *
     * @param refusal null unless the action is REFUSE or STOP
     */
    public record Result(Action action, @Nullable Refusal refusal) {}

    /**
     * Returns why the data of an instance allows no recovery, whatever the other instances report.
     *
     * @param log null if the instance has no log that may be used
     * @param hasCopy whether an {@link IntactCopy} that was set aside is later than that log
     */
    public static Optional<Refusal> ofOwnData(
            Trigger trigger,
            boolean isSeed,
            Repair repair,
            @Nullable SurvivorLog log,
            boolean hasCopy,
            boolean hasSnapshotFormat) {
        boolean removed = log != null && log.isRemoved(log.lastIndex());
        boolean whole = log != null && isWhole(log);
        if (trigger == Trigger.FLAG) {
            if (!isSeed) {
                return because(Reason.FLAG_ON_LEARNER);
            } else if (removed) {
                return because(Reason.FLAG_ON_REMOVED_MEMBER);
            }
            return whole ? Optional.empty() : because(Reason.FLAG_ON_PARTIAL_LOG);
        } else if (!hasSnapshotFormat) {
            return because(Reason.NO_SNAPSHOT_FORMAT);
        } else if (hasCopy || (log != null && log.lastIndex() > 0)) {
            return Optional.empty();
        }
        return switch (repair.step()) {
            case CORRUPT -> because(Reason.CORRUPT);
            case EXPORTED -> because(Reason.ALREADY_EXPORTED);
            default -> because(Reason.NO_DATA);
        };
    }

    /** Returns whether a survivor cannot become the only voter. */
    public static boolean cannotVote(boolean isSeed, SurvivorLog log) {
        return !isSeed || log.isRemoved(log.lastIndex()) || !isWhole(log);
    }

    /**
     * Returns whether no copy may stand in for a log. A log that has reached the addition of its member has all writes
     * that its cluster had committed before. A copy that seems later is then of another cluster with the same id, as
     * after two restores with one token.
     */
    public static boolean outranksAllCopies(@Nullable SurvivorLog log) {
        return log != null && (isWhole(log) || log.isRemoved(log.lastIndex()));
    }

    /** Returns whether a log reaches the entry that adds its own member to the cluster. */
    private static boolean isWhole(SurvivorLog log) {
        ConfState members = log.membersAt(log.lastIndex());
        return members.voters().contains(log.memberId()) || members.learners().contains(log.memberId());
    }

    /**
     * Returns the URLs of voters that are in the log, but not in the list of seeds. They exist while that list changes.
     */
    public static List<String> unlistedUrls(SurvivorLog log, InitialCluster seeds) {
        Map<Long, List<String>> urls = log.peerUrls();
        return log.membersAt(log.lastIndex()).voters().stream()
                .filter(id -> id != log.memberId())
                .flatMap(id -> urls.getOrDefault(id, List.of()).stream())
                .filter(url -> seeds.members().values().stream().noneMatch(listed -> listed.contains(url)))
                .toList();
    }

    /**
     * Decides for a survivor that has not started Raft.
     *
     * @param log the survivor's log; null if the recovery uses an {@link IntactCopy} instead
     * @param hasMoved whether its peer URLs have changed without a {@code member update}, so that it cannot be part of
     *     a quorum
     * @param hasListened whether its peer port has been open long enough for each running learner to call
     */
    public Result beforeRaft(@Nullable SurvivorLog log, int seedCount, boolean hasMoved, boolean hasListened) {
        Optional<Refusal> refusal =
                ofOthers().or(() -> log == null ? Optional.empty() : ofMajority(log, seedCount, hasMoved));
        if (refusal.isPresent()) {
            return new Result(Action.REFUSE, refusal.get());
        } else if (outvotedId() != 0) {
            return new Result(trigger == Trigger.FLAG ? Action.STOP : Action.REFUSE, new Refusal(Reason.OUTVOTED, ""));
        } else if (!survey.refusals().isEmpty()) {
            return new Result(
                    trigger == Trigger.FLAG ? Action.STOP : Action.REFUSE, new Refusal(Reason.OTHER_SETTINGS, ""));
        } else if (trigger == Trigger.FLAG) { // learners do not count here, so the answers of all seeds are enough
            return new Result(hasListened || survey.isComplete() ? Action.FORCE : Action.LISTEN, null);
        } else if (!hasListened) {
            return new Result(Action.LISTEN, null);
        } else if (trigger == Trigger.CHECK) {
            return new Result(Action.DESCRIBE, null);
        }
        return new Result(exports ? Action.EXPORT : Action.FORCE, null);
    }

    /**
     * Decides for a survivor that runs Raft.
     *
     * @param mayHaveMore whether a copy that is marked as corrupt may turn out to be intact and later than its log
     */
    public Result whileRunning(boolean hasLeader, boolean mayHaveMore) {
        Optional<Refusal> refusal;
        if (hasLeader) {
            refusal = because(Reason.OWN_LEADER);
        } else if (mayHaveMore) {
            return new Result(Action.RESTART, null);
        } else if (end.index() == 0) {
            refusal = because(Reason.NO_DATA);
        } else {
            refusal = ofOthers()
                    .or(() -> outvotedId() == 0 ? Optional.empty() : because(Reason.OUTVOTED))
                    .or(() -> survey.refusals().isEmpty() ? Optional.empty() : because(Reason.OTHER_SETTINGS));
        }
        return refusal.map(found -> new Result(Action.REFUSE, found))
                .orElse(new Result(trigger == Trigger.CHECK ? Action.DESCRIBE : Action.RESTART, null));
    }

    /** Returns the member ID under which the survivor's data is outvoted; 0 if it is not. */
    public long outvotedId() {
        return outvotedId(own, verdicts);
    }

    /** Returns whether the data of another instance is outvoted. */
    public boolean isOutvoted(Report other) {
        return outvotedId(other.instance(), other.status().verdicts()) != 0;
    }

    private long outvotedId(Instance instance, Bytes record) {
        ComparisonRecord known = ComparisonRecord.decode(record);
        if (known.owner() != instance.id() && known.isOutvoted(known.owner())) {
            return known.owner(); // for the peers, the removal of that member has ended the verdict
        }
        known.learn(ComparisonRecord.decode(verdicts));
        others.values()
                .forEach(other ->
                        known.learn(ComparisonRecord.decode(other.status().verdicts())));
        return known.isOutvoted(instance.id()) ? instance.id() : 0;
    }

    /** Returns why the cluster needs no recovery, or another instance is the better survivor. */
    private Optional<Refusal> ofOthers() {
        return others.values().stream()
                .filter(other -> other.status().hasLeader())
                .map(other ->
                        new Refusal(Reason.OTHER_HAS_LEADER, other.instance().name()))
                .findFirst()
                .or(() -> others.values().stream()
                        .filter(other -> !other.instance().isMarkedCorrupt() || other.latestEnd() != null)
                        .flatMap(other -> compareWith(other).stream()
                                .map(reason ->
                                        new Refusal(reason, other.instance().name())))
                        .findFirst());
    }

    private Optional<Reason> compareWith(Report report) {
        Instance other = report.instance();
        Position theirs = report.latestEnd();
        if (other.clusterId() != own.clusterId()) {
            return other.lineage().forkFrom(own.lineage()).map(fork -> Reason.OTHER_HAS_LATER_RECOVERY);
        } else if (theirs == null || isOutvoted(report) || theirs.compareTo(end) < 0) {
            return Optional.empty();
        } else if (theirs.compareTo(end) > 0) {
            return Optional.of(Reason.OTHER_HAS_NEWER_LOG);
        } else if (exports) {
            return other.votes() ? Optional.of(Reason.OTHER_CAN_VOTE) : Optional.empty();
        }
        // Of two survivors with the same log that recover at the same time, the one with the lower name acts.
        boolean precedes = report.status().forcing() && other.name().compareTo(own.name()) < 0;
        return precedes ? Optional.of(Reason.OTHER_RECOVERS_TOO) : Optional.empty();
    }

    /**
     * Refuses if a majority of the voters is reachable, since they can elect a leader. If a membership change may be
     * uncommitted, both its old and its new voters count as members. A larger cluster needs a larger majority, so one
     * that is stuck in such a change can still be recovered.
     */
    private Optional<Refusal> ofMajority(SurvivorLog log, int seedCount, boolean hasMoved) {
        Set<Long> committed = new HashSet<>(log.membersAt(log.commitIndex()).voters());
        // After a crash, the log may lack some of the entries that add the founders.
        if (own.founder() && log.commitIndex() < own.members().size()) {
            own.members().forEach(founder -> committed.add(founder.id()));
        }
        List<Long> latest = log.membersAt(log.lastIndex()).voters();
        Set<Long> certain = committed.stream().filter(latest::contains).collect(Collectors.toSet());
        Set<Long> possible = new HashSet<>(committed);
        possible.addAll(latest);
        int votersMax = Math.max(possible.size(), seedCount);
        int reachable = own.stage() == Stage.MEMBER && !hasMoved && certain.contains(log.memberId()) ? 1 : 0;
        for (Report seed : others.values()) {
            Instance other = seed.instance();
            boolean votes = certain.contains(other.id()) || other.votes();
            if (votes && other.stage() == Stage.MEMBER && other.clusterId() == log.clusterId()) {
                possible.add(other.id());
                reachable++;
            }
        }
        return reachable > Math.min(possible.size(), votersMax) / 2
                ? because(Reason.MAJORITY_REACHABLE)
                : Optional.empty();
    }

    private static Optional<Refusal> because(Reason reason) {
        return Optional.of(new Refusal(reason, ""));
    }
}
