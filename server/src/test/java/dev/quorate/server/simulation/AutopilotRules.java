/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import static dev.quorate.server.simulation.AutopilotSimulation.ELECTION_MILLIS;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.raft.simulation.Rules;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.simulation.AutopilotSimulation.Kind;
import dev.quorate.server.simulation.ClusterHistory.Write;
import dev.quorate.server.simulation.InstanceDirectory.Data;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rules 1 to 7 of the autopilot (ADR 0041); see also {@link RecoveryRules} and {@link GrowthRules}. They are checked at
 * each event that could break one, and use only what directories, logs, the network and clients show. No hash map or
 * set here is iterated.
 */
final class AutopilotRules implements Rules {
    private static final String ONE_DIRECTORY = "a member id belongs to one directory";
    private static final String NO_LOSS = "no confirmed write is lost";
    private static final String ONE_HISTORY = "no second history is served";
    private static final String FOUNDING = "only the first seed founds, after all others have answered empty";
    private static final String ONE_CHANGE = "one change at a time, decided by the leader";

    /** The autopilot waits three election timeouts; clocks drift, and it samples the contact. */
    private static final int WAIT_MILLIS = ELECTION_MILLIS * 5 / 2;

    final RecoveryRules recovery;
    final GrowthRules growth;
    private final Set<ManualChange> manualChanges = new HashSet<>();
    private final ServerRules first = new ServerRules();
    private final List<Pod> pods;
    private final LongSupplier millis;
    private final Consumer<Kind> tally;
    private final Map<Long, InstanceDirectory> directories = new HashMap<>(); // by member id
    private final Map<Long, Data> logs = new HashMap<>(); // by member id
    private final Map<Long, ClusterHistory> clusters = new LinkedHashMap<>();
    private final List<ClusterHistory> served = new ArrayList<>();
    private final Map<InstanceProcess, Set<Long>> emptyAnswers = new HashMap<>();
    private final Map<InstanceProcess, Term> terms = new HashMap<>();
    private boolean closed; // authentication is enabled, and no instance has a certificate

    private record ManualChange(ConfChange.Type type, long memberId) {}

    private record Term(long number, long startMillis, Map<Long, Contact> contacts) {}

    /** Responses that a leader has received from one member. A run of them has no gap of two heartbeats. */
    private static final class Contact {
        long runMillis;
        long lastMillis = -ELECTION_MILLIS;
        long steadyMillis = -WAIT_MILLIS; // end of the last run that a leader cannot overlook
    }

    AutopilotRules(AutopilotSimulation world) {
        pods = world.pods;
        millis = world::millis;
        tally = world::count;
        recovery = new RecoveryRules(world, this);
        growth = new GrowthRules(world, this);
    }

    @Override
    public Violation violated(String rule, Object... values) {
        return first.violated(rule, List.of(values), "at " + millis.getAsLong() + " ms", pods.toString());
    }

    /** Throws the first violation, if there is one. */
    void check() {
        first.check();
    }

    ClusterHistory cluster(long id) {
        return Objects.requireNonNull(clusters.get(id));
    }

    void authenticationEnabled() {
        closed = true;
    }

    // ---------------------------------------------------------------- directories

    void opened(InstanceProcess process) {
        require(process.pod.hasSoundDirectory(), ONE_DIRECTORY, "a cloned or damaged one is used", process);
        process.directory.hadFlag &= process.pod.force;
        process.directory.hadToken |= process.pod.token.equals(Pod.TOKEN);
    }

    /** Lets the ids of a plain store stand for its directory and its history. */
    void assignIds(InstanceDirectory directory, ClusterHistory history) {
        Data data = Objects.requireNonNull(directory.data);
        directories.put(data.memberId(), directory);
        logs.put(data.memberId(), data);
        clusters.put(data.clusterId(), history);
    }

    void stores(InstanceProcess process, Instance next) {
        InstanceDirectory directory = process.directory;
        require(!directory.isPlain(), GrowthRules.WAITS, process);
        require(directories.computeIfAbsent(next.id(), id -> directory) == directory, ONE_DIRECTORY, process);
        boolean keepsCluster = directory.clusterId() == 0
                || (next.clusterId() == 0 && directory.export != null)
                || (clusters.containsKey(next.clusterId())
                        && cluster(next.clusterId()).continues(directory.clusterId()));
        require(keepsCluster, "a directory never changes its cluster", process, next);
        recovery.stores(process, next);
        if (next.clusterId() != 0 && !clusters.containsKey(next.clusterId())) {
            List<String> seeds = pods.stream()
                    .filter(pod -> pod.seed)
                    .map(pod -> pod.name)
                    .distinct()
                    .sorted()
                    .toList();
            List<String> names =
                    next.members().stream().map(Member::name).sorted().toList();
            require(process.pod.name.equals(seeds.get(0)) && names.equals(seeds), FOUNDING, process, next);
            require(directory.isEmpty(), FOUNDING, process);
            Set<Long> empty = emptyAnswers.getOrDefault(process, Set.of());
            for (Member founder : next.members()) {
                require(founder.id() == next.id() || empty.contains(founder.id()), FOUNDING, process, founder);
                requireToken(founder.id());
            }
            ClusterHistory founded = new ClusterHistory(clusters.size(), next.clusterId(), next.members());
            founded.restored.addAll(recovery.bootstraps(process, next));
            clusters.put(next.clusterId(), founded);
            tally.accept(Kind.FOUNDED);
        }
    }

    /** Called when a forced recovery or a growth starts a history. */
    void forked(Data old, Data next, long appliedIndex, List<Write> kept) {
        ClusterHistory history = new ClusterHistory(next.clusterId(), cluster(old.clusterId()), appliedIndex, kept);
        if (old.log().lastIndex() < history.lastFounderIndex) { // a torn first write has left only some founders
            history.lastFounderIndex = old.log().lastIndex();
            List<Long> logged = old.log().entries().stream()
                    .map(entry -> ConfChange.decode(entry.data()).nodeId())
                    .toList();
            history.configurations.replaceAll((index, members) -> {
                Map<Long, Member> known = new HashMap<>(members);
                known.keySet().retainAll(logged);
                return known;
            });
        }
        cluster(old.clusterId()).forkedMillis = millis.getAsLong();
        require(clusters.put(history.id, history) == null, "each instance can tell a new history from the old one");
        logs.put(next.memberId(), next);
    }

    /** Called when a recovery or a restore has raised the revision, and begins a log at its store. */
    void restartsLog(InstanceProcess process, Data old, Data next, Instance record) {
        ClusterHistory cluster = cluster(next.clusterId());
        old.log().entries().forEach(entry -> applies(process, cluster, entry));
        recovery.skips(cluster, record);
        cluster.revision =
                clusters.values().stream().mapToLong(any -> any.revision).max().orElseThrow();
        logs.put(next.memberId(), next);
        tally.accept(cluster.parent == null ? Kind.RESTORED : Kind.RECOVERED);
    }

    void startsRaft(InstanceProcess process, Data data) {
        process.directory.hadFlag = process.pod.force;
        require(directories.get(data.memberId()) == process.directory, ONE_DIRECTORY, process);
        require(logs.computeIfAbsent(data.memberId(), id -> data).equals(data), "a member id has one log", process);
    }

    void setsAside(InstanceProcess process) {
        InstanceDirectory directory = process.directory;
        Data old = Objects.requireNonNull(directory.data);
        if (directory.export != null) {
            return; // it is never deleted
        }
        ClusterHistory cluster = clusters.values().stream()
                .filter(one -> one.continues(old.clusterId())
                        && one.admittedAt.containsKey(directory.memberId())
                        && !one.members().containsKey(old.memberId()))
                .findFirst()
                .orElseThrow(() ->
                        violated("data is set aside only after its cluster has accepted the new learner", process));
        if (cluster.id != old.clusterId() && !directory.isSuspect(old)) {
            recovery.changesHistory(process, old, cluster);
        }
        tally.accept(Kind.SET_ASIDE);
    }

    /** Called when {@code recover} exports a copy in place of a log that has not caught up. */
    void bringsBack(InstanceProcess process, Instance next, Data copy) {
        InstanceDirectory directory = process.directory;
        require(directories.putIfAbsent(next.id(), directory) == null, ONE_DIRECTORY, process);
        require(directory.request == Request.RECOVER, "only recover brings a copy back", process);
        directory.foundCorrupt.remove(copy);
        tally.accept(Kind.COPY_EXPORTED);
    }

    void deletesAside(InstanceProcess process, Data old) {
        Long admitted = process.clusterId == 0
                ? null
                : cluster(process.clusterId).admittedAt.get(process.directory.memberId());
        require(
                admitted != null && process.appliedIndex >= admitted,
                "old data is deleted only when the new learner has caught up",
                process);
        recovery.deletes(process, old);
        tally.accept(Kind.OLD_DATA_DELETED);
    }

    /** Called when an instance stops because of two cluster ids. The loss of one founder must not lead to that. */
    void metOtherCluster() {
        List<Pod> seeds = pods.stream().filter(pod -> pod.seed && !pod.surplus).toList();
        long viable = seeds.stream()
                .map(pod -> pod.directory.clusterId())
                .filter(id -> id != 0)
                .map(id -> cluster(id).root().id)
                .distinct()
                .filter(id -> ClusterHistory.hasMajority(
                        cluster(id).founders,
                        founder -> seeds.stream().anyMatch(pod -> pod.directory.memberId() == founder)))
                .count();
        require(viable < 2, "seeds that keep their directories found one cluster");
    }

    void isReady(InstanceProcess process) {
        long id = process.directory.memberId();
        Map<Long, Member> known = cluster(process.clusterId).membersBefore(process.appliedIndex + 1);
        Member own = known.get(id);
        if (own != null && process.pod.seed && !process.pod.becomesSeed) {
            tally.accept(Kind.READY_SEED_CHECKED);
            require(!own.learner(), "a seed is ready only when it votes", process);
        }
    }

    // ---------------------------------------------------------------- network

    /** Called when an instance sends its record. */
    Instance tells(InstanceProcess process, Bytes report) {
        Instance told = Report.decode(report).instance();
        require(
                directories.get(told.id()) == process.directory || process.directory.isPlain(),
                "an id is stored before it is sent",
                process);
        require(told.stage() != Stage.EMPTY || process.directory.isEmpty(), FOUNDING, "it is not empty", process);
        return told;
    }

    /** Called when an instance answers. Returns what to run if the answer arrives in time. */
    Runnable answers(InstanceProcess process, Bytes report, InstanceProcess asking) {
        Instance told = tells(process, report);
        return () -> {
            growth.hears(asking, told, true);
            if (told.stage() == Stage.EMPTY) {
                emptyAnswers.computeIfAbsent(asking, none -> new HashSet<>()).add(told.id());
            }
        };
    }

    void sends(InstanceProcess process, Message message) {
        if (message.type() == MessageType.PROPOSE) {
            tally.accept(Kind.FORWARDING_CHECKED);
            for (Entry entry : message.entries()) {
                require(
                        entry.type() == EntryType.NORMAL || isByHand(ConfChange.decode(entry.data())),
                        ONE_CHANGE,
                        process);
            }
        }
    }

    /** Called before the operator requests a change. The rules still hold for other changes of that member. */
    void changesByHand(ConfChange.Type type, long id) {
        manualChanges.add(new ManualChange(type, id));
    }

    private boolean isByHand(ConfChange change) {
        return manualChanges.contains(new ManualChange(change.type(), change.nodeId()));
    }

    void receives(InstanceProcess process, Message message) {
        Term term = terms.get(process);
        boolean response =
                message.type() == MessageType.HEARTBEAT_RESPONSE || message.type() == MessageType.APPEND_RESPONSE;
        if (term != null && response && message.term() == term.number) {
            Contact contact = term.contacts.computeIfAbsent(message.from(), id -> new Contact());
            long now = millis.getAsLong();
            if (now - contact.lastMillis >= ELECTION_MILLIS / 5) {
                contact.runMillis = now;
            } else if (now - contact.runMillis >= ELECTION_MILLIS * 4 / 5) {
                contact.steadyMillis = now;
            }
            contact.lastMillis = now;
        }
    }

    // ---------------------------------------------------------------- logs

    /** Called after each event of a process that runs Raft. */
    void hasStatus(InstanceProcess process, ConsensusStatus status) {
        recovery.hasApplied(status.memberId(), process.appliedIndex);
        if (process.pod.becomesSeed) {
            Member own = cluster(process.clusterId)
                    .membersBefore(process.appliedIndex + 1)
                    .get(status.memberId());
            process.pod.becomesSeed = own == null || own.learner();
        }
        if (status.isLeader()) {
            cluster(process.clusterId).leaderMillis = millis.getAsLong();
        }
        Term term = terms.get(process);
        if (status.isLeader() && (term == null || term.number != status.term())) {
            terms.put(process, new Term(status.term(), millis.getAsLong(), new HashMap<>()));
        }
    }

    /** Returns the rules for the log of a process. */
    Rules ofLog(InstanceProcess process) {
        return new Rules() {
            @Override
            public Violation violated(String rule, Object... values) {
                return AutopilotRules.this.violated(rule, values);
            }

            @Override
            public void written(Entry entry, long termBefore) {
                Term term = terms.get(process);
                if (entry.type() != EntryType.NORMAL && term != null && term.number == entry.term()) {
                    proposes(process, term, entry);
                }
            }
        };
    }

    private void proposes(InstanceProcess leader, Term term, Entry entry) {
        Data data = Objects.requireNonNull(leader.directory.data);
        boolean pending = data.log().entries().stream()
                .anyMatch(other -> other.type() != EntryType.NORMAL && other.index() > leader.appliedIndex);
        require(!pending, ONE_CHANGE, leader);
        ConfChange change = ConfChange.decode(entry.data());
        if (isByHand(change)) {
            return;
        }
        tally.accept(Kind.PROPOSAL_CHECKED);
        long now = millis.getAsLong();
        Map<Long, Member> next = ClusterHistory.after(cluster(leader.clusterId).membersBefore(entry.index()), change);
        boolean majority = ClusterHistory.hasMajority(next.values(), id -> {
            Contact contact = term.contacts.get(id);
            return id == data.memberId() || (contact != null && now - contact.lastMillis < WAIT_MILLIS);
        });
        require(majority, "a change leaves a majority of the voters in contact", leader, change);
        if (change.type() == ConfChange.Type.ADD_LEARNER_NODE) {
            require(!closed, "with authentication, a join needs a certificate", change);
            return;
        } else if (change.type() == ConfChange.Type.ADD_NODE) {
            recovery.promotes(leader, change.nodeId());
        }
        Contact subject = term.contacts.get(change.nodeId());
        boolean steady =
                change.nodeId() == data.memberId() || (subject != null && now - subject.steadyMillis < WAIT_MILLIS);
        require(!steady || next.containsKey(change.nodeId()), "a member in contact is never replaced", leader, change);
        require(now - term.startMillis >= WAIT_MILLIS, "a new leader starts all waiting times again", leader, change);
    }

    void applies(InstanceProcess process, ClusterHistory cluster, Entry entry) {
        Entry known = cluster.applied.putIfAbsent(entry.index(), entry);
        if (known != null) {
            require(known.term() == entry.term() && known.data().equals(entry.data()), ONE_HISTORY, process, entry);
        } else if (entry.type() != EntryType.NORMAL && entry.index() > cluster.lastFounderIndex) {
            change(cluster, entry.index(), ConfChange.decode(entry.data()));
        }
    }

    private void change(ClusterHistory cluster, long index, ConfChange change) {
        long id = change.nodeId();
        Member before = cluster.members().get(id);
        Map<Long, Member> next = ClusterHistory.after(cluster.members(), change);
        cluster.configurations.put(index, next);
        if (change.type() == ConfChange.Type.ADD_LEARNER_NODE) {
            requireToken(id);
            require(before == null && cluster.admittedAt.put(id, index) == null, "an id joins once", change);
            long names = next.values().stream().map(Member::name).distinct().count();
            require(names == next.size(), "a name belongs to one member", next);
            tally.accept(Kind.ADMITTED);
        } else if (change.type() == ConfChange.Type.UPDATE_NODE || (before == null && isByHand(change))) {
            return;
        } else if (before == null) {
            throw violated(ONE_CHANGE, "it concerns no member", change);
        } else if (change.type() == ConfChange.Type.REMOVE_NODE) {
            tally.accept(before.learner() ? Kind.LEARNER_REMOVED : Kind.VOTER_REPLACED);
        } else {
            require(
                    pods.stream().anyMatch(pod -> pod.seed && pod.name.equals(before.name())),
                    "only seeds vote",
                    before);
            tally.accept(Kind.PROMOTED);
        }
    }

    private void requireToken(long id) {
        InstanceDirectory directory = directories.get(id);
        require(directory != null && directory.hadToken, "a join needs the token of the cluster", Long.toHexString(id));
    }

    // ---------------------------------------------------------------- clients

    /** @param floor highest revision of all responses before the request */
    void wrote(InstanceProcess process, Bytes key, long floor, ResponseHeader header) {
        require(header.revision() > floor, NO_LOSS, process, header);
        ClusterHistory cluster = serves(process, header);
        cluster.confirmed.add(new Write(key, header.revision(), cluster.entryOf(key, process.appliedIndex)));
        tally.accept(Kind.WRITE);
    }

    /** @param writes number of writes that were confirmed before the request */
    void read(InstanceProcess process, int writes, RangeResponse all) {
        Map<Bytes, Long> found = new HashMap<>();
        for (KeyValue row : all.kvs()) {
            found.put(row.key(), row.createRevision());
        }
        ClusterHistory cluster = serves(process, all.header());
        recovery.serves(process, found.keySet());
        for (Write write : Stream.concat(
                        cluster.restored.stream(), cluster.confirmed.stream().limit(writes))
                .toList()) {
            require(Objects.equals(found.get(write.key()), write.revision()), NO_LOSS, process, write);
        }
    }

    /** A new cluster may serve only when no seed has the directory with which it has belonged to an earlier one. */
    private ClusterHistory serves(InstanceProcess process, ResponseHeader header) {
        ClusterHistory cluster = cluster(header.clusterId());
        cluster.revision = Math.max(cluster.revision, header.revision());
        ClusterHistory root = cluster.root();
        if (!served.contains(root) && !process.pod.plain) {
            for (ClusterHistory other : served) {
                Pod survivor = survivorOf(other.number < root.number ? other : root);
                require(survivor == null, ONE_HISTORY, process, "survivor " + survivor);
            }
            if (!served.isEmpty()) {
                tally.accept(Kind.STARTED_AFRESH);
            }
            served.add(root);
        }
        return cluster;
    }

    private @Nullable Pod survivorOf(ClusterHistory cluster) {
        return pods.stream()
                .filter(pod -> pod.seed && !pod.surplus)
                .filter(pod -> (pod.directory.clusterId() != 0
                                && cluster(pod.directory.clusterId()).continues(cluster.id))
                        || cluster.founders.stream().anyMatch(founder -> founder.id() == pod.directory.memberId()))
                .findFirst()
                .orElse(null);
    }
}
