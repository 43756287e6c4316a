/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.raft.node.LogLimits;
import dev.quorate.raft.simulation.Chance;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.Flags.ClusterState;
import dev.quorate.server.offline.SimulatedRestore;
import dev.quorate.server.simulation.StartupRules.Kind;
import dev.quorate.server.simulation.StartupRules.Write;
import dev.quorate.server.timeline.RestoreId;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Whole members without the autopilot, which a test starts, stops, wipes, copies, restores and forces on simulated
 * time. They run the real startup, and clients keep writing and reading while {@link StartupRules} watch.
 *
 * <pre>{@code
 * cluster.bootstrap(m1, m2, m3);
 * m2.copyFrom(m1).start();
 * cluster.expectRefusal(m2, "belongs to member m1");
 * cluster.followAdvice();
 * }</pre>
 *
 * <p>The methods of a {@link ScriptedMember} take no time. Those of this class let time pass until they have succeeded,
 * and otherwise throw a {@link dev.quorate.raft.simulation.Violation} with the state of all members.
 */
final class ScriptedCluster implements Chance, AutoCloseable {
    static final int ELECTION_MILLIS = AutopilotSimulation.ELECTION_MILLIS;

    /** Longer than a startup waits for answers, and than it takes to report a wait. */
    static final int PATIENCE_MILLIS = 12 * ELECTION_MILLIS;

    private static final int STEP_MILLIS = 10;
    private static final int TIMEOUT_MILLIS = 60 * ELECTION_MILLIS;
    private static final Bytes PREFIX = Bytes.utf8("k");

    final List<ScriptedMember> members = new ArrayList<>();
    final Tally<Kind> tally = new Tally<>(Kind.class);
    final StartupRules rules = new StartupRules(this);
    final UrlNetwork network = new UrlNetwork(this, this::millis);
    final LogLimits limits;
    boolean crashes; // whether processes die at random steps of their startup
    private final Random random;
    private final Path folder;
    private long millis;
    private long events;
    private int numbers; // of files and keys
    private long hash = 1125899906842597L;

    /** A snapshot file, and the acknowledged writes in it. */
    record Snapshot(Path file, List<Write> writes) {}

    /** Creates stopped members with empty directories, each of which lists all. */
    ScriptedCluster(long seed, int size) {
        random = new Random(seed * 0x9E3779B97F4A7C15L); // the first numbers of neighbouring seeds are alike
        try {
            folder = Files.createTempDirectory("quorate-simulation");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        limits = LogLimits.of(dice(4) == 0 ? 20 : 10_000, 10, 1L << 30);
        for (int number = 1; number <= size; number++) {
            int drift = dice(2 * MemberClock.DRIFT_PER_MILLE_MAX + 1) - MemberClock.DRIFT_PER_MILLE_MAX;
            MemberClock clock = new MemberClock(() -> millis * 1_000_000, (dice(2000) - 1000) * 1_000_000_000L, drift);
            members.add(new ScriptedMember(number, clock, this));
        }
        members.forEach(member -> network.route(member.listsAll()));
    }

    // ---------------------------------------------------------------- steps of an operator

    void start(ScriptedMember... some) {
        List.of(some).forEach(ScriptedMember::start);
    }

    void stop(ScriptedMember... some) {
        List.of(some).forEach(ScriptedMember::stop);
    }

    /** Starts members that list only each other, and waits until their cluster has acknowledged a write. */
    void bootstrap(ScriptedMember... some) {
        List.of(some).forEach(member -> member.lists(some).start());
        expectOneStore(some);
    }

    /** Runs {@code member add}, and starts the new member empty, with the settings that the command prints. */
    void add(ScriptedMember via, ScriptedMember added) {
        rules.require(tryAdd(via, added), "a member is added", added.name);
    }

    boolean tryAdd(ScriptedMember via, ScriptedMember added) {
        added.wipe();
        if (!change(
                via,
                process -> process.member().services().cluster().memberAdd(List.of(added.url()), false),
                process -> rowOf(process, added)
                        .filter(row -> row.name().isEmpty())
                        .isPresent())) {
            return false;
        }
        MemberProcess process = via.running();
        rules.added(process, rowOf(process, added).orElseThrow().id());
        List<ScriptedMember> listed =
                members.stream().filter(one -> rowOf(process, one).isPresent()).toList();
        added.lists(listed, ClusterState.EXISTING).start();
        return passUntil(
                4 * TIMEOUT_MILLIS,
                () -> { // a join without a quorum is slow, and may crash at its end
                    if (added.exit != null
                            && millis % ELECTION_MILLIS == 0
                            && StartupRules.Exit.of(added.exit).mayPass()) {
                        added.start();
                    }
                    return added.process != null && added.process.ready;
                });
    }

    /** Runs {@code member remove} for the member that has the URL of a machine. */
    void remove(ScriptedMember via, ScriptedMember removed) {
        rules.require(tryRemove(via, removed), "a member is removed", removed.name);
    }

    boolean tryRemove(ScriptedMember via, ScriptedMember removed) {
        return change(
                via,
                process -> {
                    rules.shrinks(process);
                    return process.member()
                            .services()
                            .cluster()
                            .memberRemove(rowOf(process, removed).orElseThrow().id());
                },
                process -> process.ready && rowOf(process, removed).isEmpty());
    }

    /** Repeats a membership change until it is done, and returns whether it is. */
    private boolean change(
            ScriptedMember via, Function<MemberProcess, CompletableFuture<?>> request, Predicate<MemberProcess> done) {
        BooleanSupplier isDone = () -> via.process != null && via.process.hasReplayed() && done.test(via.process);
        for (long end = millis + TIMEOUT_MILLIS; !isDone.getAsBoolean() && millis < end; ) {
            MemberProcess process = via.process;
            if (process != null && process.ready) {
                process.execute(() -> {
                    var _ = request.apply(process);
                });
            }
            passUntil(2 * ELECTION_MILLIS, isDone);
        }
        return isDone.getAsBoolean();
    }

    /** Returns the entry for the URL of a machine in the member list of a process. */
    static Optional<Member> rowOf(MemberProcess process, ScriptedMember machine) {
        return process.member().membership().members().stream()
                .filter(row -> row.peerUrls().contains(machine.url()))
                .findFirst();
    }

    /** Runs {@code snapshot save}. */
    Snapshot save(ScriptedMember source) {
        MemberProcess process = source.running();
        Path file = folder.resolve("s" + numbers++);
        try (InputStream content = UrlProcess.FORMAT
                .image(Objects.requireNonNull(process.engine), Buckets.ALL)
                .content()) {
            Files.copy(content, file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new Snapshot(file, rules.writesUpTo(process, SimulatedRestore.revisionOf(UrlProcess.FORMAT.open(file))));
    }

    /** Stops some members, and restores each of them for its own list and token, with one new restore ID. */
    void restore(Snapshot snapshot, ScriptedMember... some) {
        stop(some);
        pass(STEP_MILLIS); // no two IDs have the same time
        RestoreId id = new RestoreId(
                some[0].clock.wallMillis(),
                snapshot.file().getFileName().toString().hashCode());
        StartupRules.Timeline timeline = rules.restored(snapshot.writes());
        for (ScriptedMember member : some) {
            MapStorageEngine rows = new MapStorageEngine(Buckets.ALL);
            MemberDirectory directory = new MemberDirectory(SimulatedStorage.of(rows), newFolder());
            SimulatedRestore restore = new SimulatedRestore(member.name, member.initialCluster(), member.token, id);
            SimulatedMarks marks = new SimulatedMarks(directory.marks, () -> {});
            directory.writeLog(restore.fill(UrlProcess.FORMAT.open(snapshot.file()), rows, marks), rules);
            directory.source = snapshot;
            directory.timeline = timeline;
            member.use(directory);
        }
    }

    /** Follows the advice of each refusal and wait, until all members form one healthy cluster. */
    void followAdvice() {
        new StartupOperator(this).repair();
    }

    // ---------------------------------------------------------------- expectations

    /** Waits until each of the members has acknowledged a write, and has read the writes of the others. */
    void expectOneStore(ScriptedMember... some) {
        for (ScriptedMember member : some) {
            repeat("a member acknowledges a write", member, this::write);
        }
        for (ScriptedMember member : some) {
            repeat("a member answers a read", member, this::read);
            rules.require(member.directory.timeline == some[0].directory.timeline, "the members have one store");
        }
    }

    /** Waits until a member has exited with a message that has all texts. It must not have served. */
    void expectRefusal(ScriptedMember member, String... texts) {
        passUntil(TIMEOUT_MILLIS, () -> member.exit != null || (member.process != null && member.process.ready));
        expectTexts("a member is refused", member.exit == null ? "" : FailureText.of(member.exit), texts);
    }

    /** Waits until a member has exited with a message that has all texts. It may have served before. */
    void expectExit(ScriptedMember member, String... texts) {
        passUntil(TIMEOUT_MILLIS, () -> member.exit != null);
        expectRefusal(member, texts);
    }

    /** Checks that a member keeps running without serving, and that its problems have all texts. */
    void expectWait(ScriptedMember member, String... texts) {
        pass(PATIENCE_MILLIS);
        rules.require(!member.running().ready, "a member waits", member.name);
        expectTexts("a waiting member says why", member.running().problems(), texts);
    }

    private void expectTexts(String rule, String message, String... texts) {
        rules.require(Stream.of(texts).allMatch(message::contains), rule, List.of(texts), message);
    }

    private void repeat(String rule, ScriptedMember member, Function<MemberProcess, CompletableFuture<?>> request) {
        for (long end = millis + TIMEOUT_MILLIS; millis < end && member.exit == null; ) {
            MemberProcess process = member.process;
            if (process == null || !process.ready) {
                step();
            } else if (passUntil(ELECTION_MILLIS, request.apply(process)::isDone)) {
                return;
            }
        }
        throw rules.violated(rule, member.name);
    }

    // ---------------------------------------------------------------- clients

    /** Returns a future that completes only if the write succeeds. */
    private CompletableFuture<?> write(MemberProcess process) {
        Bytes key = Bytes.utf8("k" + numbers++);
        long sentMillis = millis;
        CompletableFuture<Void> success = new CompletableFuture<>();
        process.execute(() -> process.member()
                .services()
                .kv()
                .put(PutRequest.of(key, Bytes.EMPTY))
                .thenAccept(put -> {
                    rules.wrote(process, sentMillis, new Write(key, put.header().revision()));
                    success.complete(null);
                }));
        return success;
    }

    /** Returns a future that completes only if the linearizable read of all keys succeeds. */
    CompletableFuture<?> read(MemberProcess process) {
        int writes = rules.timelineOf(process.directory).writes.size();
        long sentMillis = millis;
        CompletableFuture<Void> success = new CompletableFuture<>();
        process.execute(() -> process.member()
                .services()
                .kv()
                .range(RangeRequest.of(KeyRange.prefix(PREFIX)))
                .thenAccept(all -> {
                    rules.read(process, sentMillis, writes, all);
                    success.complete(null);
                }));
        return success;
    }

    // ---------------------------------------------------------------- time

    long millis() {
        return millis;
    }

    void pass(int durationMillis) {
        passUntil(durationMillis, () -> false);
    }

    /** Lets time pass until a condition holds, and returns whether it does. */
    boolean passUntil(int millisMax, BooleanSupplier condition) {
        for (long end = millis + millisMax; !condition.getAsBoolean(); step()) {
            if (millis >= end) {
                return false;
            }
        }
        return true;
    }

    private void step() {
        millis += STEP_MILLIS;
        for (ScriptedMember member : members) {
            if (member.process == null && millis >= member.startMillis) {
                MemberProcess next = new MemberProcess(member, this);
                member.process = next;
                next.crashIn(crashes && dice(3) == 0 ? 1 + dice(16) : member.crashStep);
                member.crashStep = 0;
                next.start();
            }
        }
        MemberProcess any = members.get(dice(members.size())).process;
        int draw = dice(100);
        if (any != null && any.ready && draw < 3) {
            write(any);
        } else if (any != null && any.ready && draw < 5) {
            read(any);
        }
        network.runDue(members);
    }

    /** Called when a process dies within a call. */
    void crashed(MemberProcess process) {
        tally.count(process.node == null ? Kind.CRASH_IN_STARTUP : Kind.CRASH_IN_RAFT);
        process.machine.stop().startMillis = millis + dice(ELECTION_MILLIS);
    }

    /** Called after each event. */
    void happened(MemberProcess process) {
        events++;
        hash = (hash ^ (process.machine.number() + 31 * process.directory.servedRevision + 961 * millis))
                * 1099511628211L;
        rules.check();
    }

    long events() {
        return events;
    }

    @Override
    public int dice(int bound) {
        return random.nextInt(bound);
    }

    Path newFolder() {
        try {
            return Files.createDirectory(folder.resolve("d" + numbers++));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the trace hash, and the counts of the faults and outcomes. */
    String summary() {
        return String.format(Locale.ROOT, "hash %016x, %d members, ", hash, members.size()) + tally;
    }

    @Override
    public void close() {
        members.forEach(ScriptedMember::stop);
        try {
            DurableFiles.deleteTree(folder);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
