/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.text.FailureText;
import dev.quorate.membership.MemberIds;
import dev.quorate.raft.simulation.Rules;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Rules of a {@link ScriptedCluster}. They use only what clients, logs and messages show, and the operator's steps.
 *
 * <ul>
 *   <li>No two stores that list each other both serve, unless the operator has taken members out of one of them.
 *   <li>A store keeps each acknowledged write. Only a restore, a forced recovery, and the loss of all its directories
 *       begin another {@link Timeline}.
 *   <li>A restored store serves only revisions above all earlier ones.
 *   <li>{@code force-new-cluster} removes no member if it is left over, or beside a running quorum.
 *   <li>A member exits only with a known {@link Exit}, and starts again with the settings with which it has served.
 * </ul>
 */
final class StartupRules implements Rules {
    /** Faults and outcomes. Their counts show that the rules had something to check. */
    enum Kind {
        CRASH_IN_STARTUP,
        CRASH_IN_RAFT,
        WRITE,
        FORCED,
        BOOTSTRAPPED_AGAIN,
        // Advice that the operator has followed.
        REFUSED_COPY,
        REFUSED_LONE_STORE,
        REFUSED_LONE_RESTORE,
        REFUSED_EMPTY,
        REFUSED_FORCE,
        SPLIT_BRAIN,
        REMOVED,
        WAITED_FOR_A_PEER,
        WAITED_BESIDE_A_CLUSTER,
        LONE_STORE_GROWN,
        ALL_RESTORED,
        REPLACED,
        QUORUM_RECOVERED,
        // Conditional rules.
        RESTORED_REVISION_CHECKED,
        SECOND_RESTORE_CHECKED,
        LEFTOVER_FLAG_CHECKED,
        SECOND_STORE_ACCEPTED
    }

    /** The reasons for which a member may exit, and the words by which an operator knows each. */
    enum Exit {
        COPY("belongs to member"),
        LONE_STORE("has always had one member"),
        LONE_RESTORE("was restored as a cluster of one member"),
        EMPTY("has already been bootstrapped"),
        ADDED("was added to a running cluster"),
        FORCE_BESIDE_QUORUM("make a quorum with this member"),
        FORCE_OF_REMOVED("the log has the removal of this member"),
        SPLIT_BRAIN("split brain"),
        NO_PEER("cannot fetch cluster info|incompatible with current running cluster"),
        OTHER_MEMBERS("error validating peerURLs"),
        REMOVED("permanently removed"),
        UNKNOWN(""); // matches any message

        private final Pattern words;

        Exit(String words) {
            this.words = Pattern.compile(words);
        }

        static Exit of(Throwable cause) {
            String message = FailureText.of(cause);
            return Stream.of(values())
                    .filter(exit -> exit.words.matcher(message).find())
                    .findFirst()
                    .orElseThrow();
        }

        /** Returns whether a member that joins may succeed later, when its peers run and have caught up. */
        boolean mayPass() {
            return this == NO_PEER || this == OTHER_MEMBERS;
        }
    }

    record Write(Bytes key, long revision) {}

    /** The life of one store, from a bootstrap, a restore or a forced recovery on. */
    static final class Timeline {
        final List<Write> writes = new ArrayList<>(); // acknowledged, with those that it has inherited
        private long floorRevision; // 0 unless it was restored
        private long bootstrapMillis = -1; // -1 if it was restored or forced
        private long shrunkMillis = Long.MAX_VALUE; // when the operator first took a member out
    }

    private final ScriptedCluster cluster;
    private final ServerRules first = new ServerRules();
    private final Map<Long, Timeline> bootstrapped = new HashMap<>(); // by cluster ID
    private final Map<Long, Timeline> joined = new HashMap<>(); // by member ID
    private long revisionMax;
    private long restoredRevisionMax;

    StartupRules(ScriptedCluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public Violation violated(String rule, Object... values) {
        return first.violated(rule, List.of(values), "at " + cluster.millis() + " ms", cluster.members.toString());
    }

    /** Throws the first violation, if there is one. */
    void check() {
        first.check();
    }

    // ---------------------------------------------------------------- timelines

    Timeline timelineOf(MemberDirectory directory) {
        if (directory.timeline == null) {
            // A member that lists only itself has no peer that could tell it of its former store.
            boolean alone = directory.clusterId == MemberIds.ofCluster(List.of(directory.memberId()));
            directory.timeline = alone ? bootstraps() : joined.get(directory.memberId());
        }
        if (directory.timeline == null) {
            directory.timeline = bootstrapped.computeIfAbsent(directory.clusterId, _ -> bootstraps());
        }
        return directory.timeline;
    }

    private Timeline bootstraps() {
        Timeline timeline = new Timeline();
        timeline.bootstrapMillis = cluster.millis();
        return timeline;
    }

    /** The same IDs may begin another store once the operator has destroyed the last directory that had them. */
    void directoryReplaced() {
        Set<Long> left = cluster.members.stream()
                .map(member -> member.directory)
                .filter(directory -> directory.isUsed() && !directory.isCopy)
                .map(directory -> directory.clusterId)
                .collect(Collectors.toSet());
        cluster.tally.countIf(Kind.BOOTSTRAPPED_AGAIN, bootstrapped.keySet().retainAll(left));
    }

    /** Returns the timeline of a restore that begins now. */
    Timeline restored(List<Write> writes) {
        Timeline timeline = new Timeline();
        timeline.writes.addAll(writes);
        timeline.floorRevision = Math.max(1, revisionMax);
        cluster.tally.countIf(Kind.SECOND_RESTORE_CHECKED, restoredRevisionMax > 0);
        return timeline;
    }

    void added(MemberProcess via, long memberId) {
        joined.put(memberId, timelineOf(via.directory));
    }

    /** Called when the operator removes a member from the store of a process, or forces that process. */
    void shrinks(MemberProcess process) {
        Timeline timeline = timelineOf(process.directory);
        timeline.shrunkMillis = Math.min(timeline.shrunkMillis, cluster.millis());
    }

    List<Write> writesUpTo(MemberProcess process, long revision) {
        return timelineOf(process.directory).writes.stream()
                .filter(write -> write.revision <= revision)
                .toList();
    }

    // ---------------------------------------------------------------- processes

    /** Returns the rules for the log of a process. A removal that is written before Raft starts is forced. */
    Rules ofLog(MemberProcess process) {
        return new Rules() {
            @Override
            public Violation violated(String rule, Object... values) {
                return StartupRules.this.violated(rule, values);
            }

            @Override
            public void written(Entry entry, long termBefore) {
                if (process.node == null
                        && !process.hasForced
                        && entry.type() == EntryType.CONF_CHANGE
                        && ConfChange.decode(entry.data()).type() == ConfChange.Type.REMOVE_NODE) {
                    forces(process);
                }
            }
        };
    }

    private void forces(MemberProcess process) {
        process.hasForced = true;
        require(!process.machine.forceIsLeftOver, "a leftover flag removes no member", process.machine.name);
        MemberDirectory directory = process.directory;
        Timeline old = timelineOf(directory);
        boolean calm = cluster.network.faultMillis() < process.startMillis;
        List<MemberProcess> serving = processes()
                .filter(other -> other.readyMillis < process.startMillis && other.directory.timeline == old)
                .toList();
        require(
                !calm || serving.isEmpty() || !serving.stream().allMatch(other -> hasQuorum(other, serving, process)),
                "the flag spares a running quorum",
                process.machine.name);
        Timeline forced = new Timeline();
        forced.writes.addAll(writesUpTo(process, directory.servedRevision));
        forced.shrunkMillis = cluster.millis();
        directory.timeline = forced;
        cluster.tally.count(Kind.FORCED);
    }

    /** Returns whether a forced member and some others are a quorum of the members that one of the others knows. */
    private static boolean hasQuorum(MemberProcess viewer, List<MemberProcess> others, MemberProcess forced) {
        Set<Long> ids = Stream.concat(others.stream(), Stream.of(forced))
                .map(process -> process.directory.memberId())
                .collect(Collectors.toSet());
        return viewer.member().membership().member(forced.directory.memberId()) != null
                && ClusterHistory.hasMajority(viewer.member().membership().members(), ids::contains);
    }

    void isReady(MemberProcess process) {
        ScriptedMember machine = process.machine;
        require(!process.directory.isCopy, "no member serves from another member's directory", machine.name);
        cluster.tally.countIf(Kind.LEFTOVER_FLAG_CHECKED, machine.forceIsLeftOver);
        if (machine.force && process.member().membership().members().size() == 1) {
            shrinks(process); // also a store that had no member to remove
        }
        machine.forceIsLeftOver = machine.force;
        process.directory.servedSettings = process.clusterSettings;
    }

    void exited(MemberProcess process, Throwable cause) {
        check();
        Exit exit = Exit.of(cause);
        require(exit != Exit.UNKNOWN, "no member fails without a reason", cause, List.of(cause.getStackTrace()));
        boolean mayHaveServed = switch (exit) {
            case REMOVED, SPLIT_BRAIN -> true;
            case FORCE_BESIDE_QUORUM, FORCE_OF_REMOVED -> !process.machine.forceIsLeftOver;
            default -> false;
        };
        require(
                mayHaveServed || !process.directory.servedSettings.equals(process.clusterSettings),
                "a member starts again with the settings with which it has served",
                cause);
    }

    private Stream<MemberProcess> processes() {
        return cluster.members.stream().map(member -> member.process).filter(Objects::nonNull);
    }

    // ---------------------------------------------------------------- clients

    void wrote(MemberProcess process, long sentMillis, Write write) {
        Timeline timeline = serves(process, sentMillis, write.revision);
        timeline.writes.add(write);
        cluster.tally.count(Kind.WRITE);
    }

    /** @param writes number of writes that were acknowledged before the request */
    void read(MemberProcess process, long sentMillis, int writes, RangeResponse all) {
        Map<Bytes, Long> found = all.kvs().stream().collect(Collectors.toMap(KeyValue::key, KeyValue::modRevision));
        Timeline timeline = serves(process, sentMillis, all.header().revision());
        for (Write write : timeline.writes.subList(0, writes)) {
            require(
                    Objects.equals(found.get(write.key), write.revision),
                    "no acknowledged write is lost",
                    process.machine.name,
                    write);
        }
    }

    private Timeline serves(MemberProcess process, long sentMillis, long revision) {
        Timeline timeline = timelineOf(process.directory);
        if (cluster.tally.applies(Kind.RESTORED_REVISION_CHECKED, timeline.floorRevision > 0)) {
            require(revision > timeline.floorRevision, "no revision is served twice", revision, timeline.floorRevision);
            restoredRevisionMax = Math.max(restoredRevisionMax, revision);
        }
        revisionMax = Math.max(revisionMax, revision);
        process.directory.servedRevision = Math.max(process.directory.servedRevision, revision);
        process.firstResponseMillis = Math.min(process.firstResponseMillis, cluster.millis());
        process.servedMillis = Math.max(process.servedMillis, sentMillis);
        processes()
                .filter(other -> other.directory.timeline != timeline && servesBeside(process, other))
                .filter(other -> process.listed.contains(other.machine) && other.listed.contains(process.machine))
                .forEach(other -> require(
                        cluster.tally.applies(
                                Kind.SECOND_STORE_ACCEPTED, isTakenOut(process, other) || isTakenOut(other, process)),
                        "no two stores that list each other both serve",
                        process.machine.name,
                        other.machine.name));
        return timeline;
    }

    /** Returns whether each process has answered a request that was sent after a response of the other. */
    private static boolean servesBeside(MemberProcess one, MemberProcess other) {
        return one.servedMillis > other.firstResponseMillis && other.servedMillis > one.firstResponseMillis;
    }

    /**
     * Returns whether the operator has taken the machine of a process out of another store, which therefore needs no
     * answer from it. That does not excuse a later bootstrap.
     */
    private boolean isTakenOut(MemberProcess process, MemberProcess from) {
        Timeline shrunk = timelineOf(from.directory);
        return shrunk.shrunkMillis != Long.MAX_VALUE
                && ScriptedCluster.rowOf(from, process.machine).isEmpty()
                && timelineOf(process.directory).bootstrapMillis <= shrunk.shrunkMillis;
    }
}
