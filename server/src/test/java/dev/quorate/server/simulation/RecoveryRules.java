/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.AutopilotSimulation.ELECTION_MILLIS;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.raft.spi.Entry;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import dev.quorate.server.simulation.ClusterHistory.Write;
import dev.quorate.server.simulation.InstanceDirectory.Data;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/** Rules 8 to 10 and 12 of the autopilot (ADR 0041), which must hold whatever the operator does. */
final class RecoveryRules {
    static final String PROGRESS = "while an intact copy exists, the remedies lead to a cluster with its writes";

    private static final String LAST_COPY = "nothing deletes the last copy of an acknowledged write";
    private static final String KNOWN_DATA = "no cluster is bootstrapped beside known data";

    private final AutopilotSimulation world;
    private final AutopilotRules rules;

    // No map here is iterated.
    private final Map<InstanceProcess, Long> noQuorumMillis = new HashMap<>(); // when it last could reach none
    private final Map<InstanceProcess, Long> noLeaderMillis = new HashMap<>();
    private final Map<InstanceProcess, Long> dataCallMillis = new HashMap<>(); // of the last caller with data
    private final Map<InstanceProcess, List<ExportCall>> exportCalls = new HashMap<>();
    private final Map<Long, Long> applied = new HashMap<>(); // highest index, by member id

    private final List<Bytes> owed = new ArrayList<>(); // keys

    private record ExportCall(Backup file, long millis) {}

    RecoveryRules(AutopilotSimulation world, AutopilotRules rules) {
        this.world = world;
        this.rules = rules;
    }

    /** Called after each step, and when a process starts. */
    void observe(InstanceProcess process) {
        if (!reachesQuorum(process, false)) {
            noLeaderMillis.put(process, world.millis());
            if (!reachesQuorum(process, true)) {
                noQuorumMillis.put(process, world.millis());
            }
        }
    }

    /** Voters without a leader count only if they are the initial ones, which each log names. */
    private boolean reachesQuorum(InstanceProcess process, boolean evenWithoutLeader) {
        long clusterId = process.directory.clusterId();
        if (clusterId == 0 || world.network.faultMillis() >= world.millis() - 2 * ELECTION_MILLIS) {
            return false;
        }
        List<InstanceProcess> seeds = world.pods.stream()
                .filter(pod -> pod.seed && !pod.surplus && !pod.name.equals(process.pod.name))
                .filter(pod -> pod.token.equals(process.pod.token) && pod.directory.clusterId() == clusterId)
                .map(pod -> pod.process)
                .filter(other -> other != null && other.node != null)
                .toList();
        ClusterHistory cluster = rules.cluster(clusterId);
        return seeds.stream().anyMatch(InstanceProcess::isLeader)
                || (evenWithoutLeader
                        && process.node == null
                        && Objects.requireNonNull(process.directory.written)
                                .self()
                                .peerUrls()
                                .contains(process.pod.url)
                        && (process.pod.force || process.directory.request == Request.RECOVER)
                        && cluster.parent == null
                        && cluster.configurations.size() == 1
                        && ClusterHistory.hasMajority(
                                cluster.founders,
                                id -> id == process.directory.memberId()
                                        || seeds.stream().anyMatch(seed -> seed.directory.memberId() == id)));
    }

    private void requireRecently(Map<InstanceProcess, Long> times, InstanceProcess process, String rule) {
        Long last = times.get(process);
        rules.require(last != null && world.millis() - last < 5 * ELECTION_MILLIS, rule, process);
    }

    // ---------------------------------------------------------------- rule 8

    /** Returns whether the log of some data, or the store below it, has a write. */
    private boolean holds(Data data, Write write) {
        long index = write.entry().index();
        long offset = index - data.log().mark().index();
        Entry held = offset <= 0
                ? rules.cluster(data.clusterId()).applied.get(index)
                : index > data.log().lastIndex() ? null : data.log().entries().get((int) offset - 1);
        // A proposal that a former leader never committed is retried, and may get the same index in a later term.
        return held != null
                && held.term() == write.entry().term()
                && held.data().equals(write.entry().data());
    }

    private List<Write> acknowledgedIn(Data data) {
        return rules.cluster(data.clusterId()).confirmed.stream()
                .filter(write -> holds(data, write))
                .toList();
    }

    List<Write> writesIn(Data data) {
        return rules.cluster(data.clusterId()).writes(write -> holds(data, write));
    }

    void deletes(InstanceProcess process, Data old) {
        rules.require(!process.directory.foundCorrupt.contains(old), "only a person deletes corrupt data", process);
        Data current = Objects.requireNonNull(process.directory.data);
        for (Write write : acknowledgedIn(old)) {
            rules.require(holds(current, write), LAST_COPY, process, write);
        }
    }

    /** Backup retention keeps a backup if the record says that its revision was skipped. */
    void skips(ClusterHistory recovered, Instance record) {
        for (Write write : recovered.parent == null ? List.<Write>of() : recovered.parent.confirmed) {
            Entry entry = recovered.applied.get(write.entry().index());
            boolean kept = entry != null && entry.data().equals(write.entry().data());
            rules.require(kept || record.lineage().hasSkipped(write.revision()), LAST_COPY, "in a backup", write);
        }
    }

    // ---------------------------------------------------------------- rule 9

    /**
     * Called when a forced recovery replaces the log. Rule 2 then holds for each lineage by itself: the new one owes
     * its clients exactly those writes of the old one that the survivor had.
     */
    void forces(InstanceProcess process, Data old, Data next, long appliedIndex) {
        InstanceDirectory directory = process.directory;
        boolean requested = directory.request == Request.RECOVER && !directory.requestActed;
        rules.require(requested || (process.pod.force && !directory.hadFlag), "a forced recovery acts once", process);
        directory.requestActed = true;
        directory.foundCorrupt.remove(old);
        requireRecently(noQuorumMillis, process, "a forced recovery never acts against a quorum that it can reach");
        rules.require(process.pod.seed, "only seeds vote", process);
        directory.hadFlag = process.pod.force;
        List<Write> kept = acknowledgedIn(old);
        rules.forked(old, next, appliedIndex, kept);
        kept.forEach(write -> rules.require(holds(next, write), LAST_COPY, process, write));
        world.count(Kind.FORCED);
    }

    /** Called before a process changes its record. */
    void stores(InstanceProcess process, Instance next) {
        Instance before = process.directory.written;
        if (before != null && before.isMarkedCorrupt() && !next.isMarkedCorrupt() && process.directory.data != null) {
            usesMarkedData(process, next);
        }
        if (before != null
                && before.stage() == Stage.MEMBER
                && next.stage() == Stage.REJOINING
                && !process.directory.isCorrupt(process.directory.data)
                && next.self().peerUrls().equals(before.self().peerUrls())
                && rules.cluster(before.clusterId()).members().containsKey(before.id())) {
            requireRecently(noLeaderMillis, process, "an instance leaves no working quorum for another lineage");
        }
    }

    private void usesMarkedData(InstanceProcess process, Instance next) {
        process.directory.foundCorrupt.remove(process.directory.data);
        if (next.stage() == Stage.MEMBER) {
            ClusterHistory cluster = rules.cluster(next.clusterId());
            // A recovery that is just now under way meets this instance as it would meet any member that restarts.
            rules.require(
                    cluster.forkedMillis <= cluster.leaderMillis
                            || world.millis() - cluster.forkedMillis < 2 * ELECTION_MILLIS,
                    "no seed takes its id back beside a recovery",
                    process);
            world.count(Kind.ID_TAKEN_BACK);
        }
    }

    /** Called when an instance with data enters the lineage of a forced recovery. */
    void changesHistory(InstanceProcess process, Data old, ClusterHistory next) {
        for (Write write : acknowledgedIn(old)) {
            Entry entry = next.applied.get(write.entry().index());
            rules.require(
                    entry != null && entry.data().equals(write.entry().data()),
                    "an instance with a write after the fork does not join the new lineage",
                    process,
                    write);
        }
        world.count(Kind.JOINED_NEW_HISTORY);
    }

    // ---------------------------------------------------------------- progress

    /** Notes the acknowledged writes of a lineage that any intact copy has. The remedies must keep all of them. */
    void owe(ClusterHistory cluster) {
        List<Data> intact = world.pods.stream()
                .flatMap(pod -> pod.directory
                        .allData()
                        .filter(data -> !pod.directory.isCorrupt(data) && isPartOf(cluster, pod, data)))
                .toList();
        cluster.confirmed.stream()
                .filter(write -> intact.stream().anyMatch(data -> holds(data, write)))
                .forEach(write -> owed.add(write.key()));
    }

    /** An instance that has left for another lineage keeps its copies of this one only for a person to read. */
    private static boolean isPartOf(ClusterHistory cluster, Pod pod, Data data) {
        return pod.directory.clusterId() == cluster.id
                && cluster.continues(data.clusterId())
                && pod.directory.asides.values().stream()
                        .noneMatch(aside -> aside.data().equals(data) && aside.isExported());
    }

    void forgive() {
        owed.clear();
    }

    boolean owesWrites() {
        return !owed.isEmpty();
    }

    /** Called with the keys that a read has found. */
    void serves(InstanceProcess process, Set<Bytes> keys) {
        if (world.tally().applies(Kind.OWED_WRITES_CHECKED, owesWrites() && world.isWhole())) {
            rules.require(keys.containsAll(owed), PROGRESS, process, owed.size());
        }
    }

    // ---------------------------------------------------------------- rule 10

    /** Called when a call of the autopilot arrives. */
    void called(InstanceProcess process, InstanceProcess caller, Instance told) {
        rules.growth.hears(process, told, false);
        boolean hasData = told.stage() == Stage.MEMBER || told.stage() == Stage.REJOINING;
        if (hasData && caller.pod.token.equals(process.pod.token)) {
            dataCallMillis.put(process, world.millis());
        } else if (told.repair().step() == Repair.Step.EXPORTED
                && caller.directory.export != null
                && caller.pod.token.equals(process.pod.token)) {
            exportCalls
                    .computeIfAbsent(process, none -> new ArrayList<>())
                    .add(new ExportCall(caller.directory.export, world.millis()));
        }
    }

    /** Returns the writes that the new cluster begins with. */
    List<Write> bootstraps(InstanceProcess founder, Instance record) {
        List<Member> founders = record.members();
        KnownSnapshot chosen = record.repair().snapshot();
        Backup source = chosen == null ? null : world.operator.backupAt(Path.of(chosen.path()));
        Predicate<Backup> kept = known -> source != null && source.revision() >= known.revision();
        for (ExportCall export : exportCalls.getOrDefault(founder, List.of())) {
            rules.require(
                    world.millis() - export.millis > 5 * ELECTION_MILLIS || kept.test(export.file),
                    KNOWN_DATA,
                    "of an export");
        }
        Long call = dataCallMillis.get(founder);
        rules.require(call == null || world.millis() - call > 5 * ELECTION_MILLIS, KNOWN_DATA, "it was called");
        boolean calm = world.network.faultMillis() < founder.startMillis - 4 * ELECTION_MILLIS;
        world.tally().countIf(Kind.CALM_BOOTSTRAP_CHECKED, calm);
        for (Pod pod : world.pods) {
            boolean listed = founders.stream().anyMatch(member -> member.id() == pod.directory.memberId());
            rules.require(!listed || pod.backups.stream().allMatch(kept), KNOWN_DATA, pod, "has a backup");
            InstanceProcess learner = pod.seed || pod.surplus || founder.pod.surplus ? null : pod.process;
            boolean calls = learner != null
                    && learner.node != null
                    && learner.startMillis < founder.startMillis
                    && pod.token.equals(founder.pod.token)
                    && world.pods.stream().noneMatch(other -> other.surplus);
            rules.require(!calm || !calls, KNOWN_DATA, pod, "runs");
        }
        return source == null ? List.of() : source.writes();
    }

    // ---------------------------------------------------------------- rule 12

    void hasApplied(long memberId, long index) {
        applied.merge(memberId, index, Math::max);
    }

    void promotes(InstanceProcess leader, long memberId) {
        long admitted = Objects.requireNonNull(
                rules.cluster(leader.clusterId).admittedAt.get(memberId));
        rules.require(
                applied.getOrDefault(memberId, 0L) >= admitted,
                "a seed is promoted when it has applied its log",
                leader,
                Long.toHexString(memberId));
    }
}
