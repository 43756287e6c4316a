/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.durability;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.StoreFolders;
import dev.quorate.tests.harness.Extent;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Kills the server at random moments while sixteen clients use it, restarts it, and checks its data against every
 * response that the clients received ({@link RecoveryCheck}). In some rounds the server is also killed during its
 * recovery, at a {@link RecoveryPhase}. For longer runs use {@code dev/test/crash --storage h2 --rounds 200}.
 */
class KillIT {
    private static final int CLIENTS = 16;
    private static final int SINGLE_CLIENT_REQUESTS = 15;
    private static final int LOAD_REVISIONS_MAX = 2000;
    /** Milliseconds after which the server is killed even if fewer revisions were written. */
    private static final Duration LOAD_MAX = Duration.ofSeconds(20);

    /** Limits the rounds that are added while every kill has come too late for the recovery. */
    private static final int EXTRA_ROUNDS_MAX = 20;

    private static final int KILL_DELAY_MICROS_MAX = 10_000;

    /** Causes log snapshots, purged files and several log segments within a few rounds. */
    private static final List<String> FLAGS =
            List.of("--snapshot-count=500", "--max-wals=2", "--max-snapshots=2", "--compaction-batch-limit=50");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path work;

    private final History history = new History();
    private final Set<Long> leases = new HashSet<>();
    private List<RecordedRequest> recorded = List.of();
    private long known;

    /** Returns the names of the stores: one for each layout of each engine. */
    static Stream<String> stores() {
        return Stream.of(System.getProperty("quorate.crash.storage", "rocksdb,h2,bbolt")
                        .split(","))
                .flatMap(engine -> Stream.of(StoreFolders.latest(engine), engine))
                .distinct();
    }

    @ParameterizedTest
    @MethodSource("stores")
    void keepsAcknowledgedWrites(String store) throws IOException, InterruptedException {
        String storage = StoreFolders.engineOf(store);
        boolean earlierLayout = !store.equals(StoreFolders.latest(storage));
        if (earlierLayout) {
            Files.createDirectories(StoreFolders.store(work.resolve("data/member"), store));
        }
        long seed = TestSeed.VALUE;
        int rounds = Integer.getInteger("quorate.crash.rounds", Extent.choose(earlierLayout ? 2 : 3, 10));
        Random random = new Random(seed);
        List<String> flags = new ArrayList<>(FLAGS);
        flags.add("--storage=" + storage);
        long checkedResponses = 0;
        long requestsWithoutResponse = 0;
        int recoveryKills = 0;
        int round = 0;
        try {
            for (boolean last = false; !last; round++) {
                RecoveryPhase[] phases = RecoveryPhase.values();
                boolean required = round > 0 && (round <= phases.length || recoveryKills == 0);
                if (required || random.nextInt(6) == 0) {
                    RecoveryPhase phase =
                            phases[required ? (round - 1) % phases.length : random.nextInt(phases.length)];
                    boolean beforeReady = killDuringStartup(store, flags, phase, random);
                    if (beforeReady && round > 0) { // the first startup has nothing to recover
                        recoveryKills++;
                    }
                }
                last = round >= (recoveryKills > 0 ? rounds : rounds + EXTRA_ROUNDS_MAX);
                ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, flags);
                ManagedChannel channel = Rpc.channel(server.endpoint());
                try {
                    checkedResponses += new RecoveryCheck(channel, history, leases, random).check(recorded, known);
                    requestsWithoutResponse +=
                            recorded.stream().filter(one -> !one.hasResponse()).count();
                    if (!last) {
                        load(server, "r" + round, random);
                    }
                } finally {
                    channel.shutdownNow();
                    server.kill();
                }
            }
        } catch (AssertionError | RuntimeException | IOException e) {
            throw new AssertionError(
                    "dev/test/crash --storage " + storage + " --seed " + seed + ", round " + round + ", files in "
                            + work,
                    e);
        }
        assertThat(DataDir.storedEngines(work.resolve("data"))).containsExactly(store);
        assertThat(recoveryKills).as("number of kills during recovery").isPositive();
        assertThat(checkedResponses).as("number of checked responses").isGreaterThan(rounds * 20L);
        System.out.printf(
                "%s, seed %d: %d kills under load, %d during recovery, %d responses checked,"
                        + " %d requests without a response, revision %d, compacted %d%n",
                store,
                seed,
                round - 1,
                recoveryKills,
                checkedResponses,
                requestsWithoutResponse,
                history.revision(),
                history.compactRevision());
    }

    /** Starts the server, kills it just after the phase has begun, and returns whether it was not yet ready. */
    private boolean killDuringStartup(String store, List<String> flags, RecoveryPhase phase, Random random)
            throws IOException {
        Path files = StoreFolders.store(work.toRealPath().resolve("data/member"), store);
        ServerProcess server = ServerCommand.quorate(work)
                .flags(flags)
                .flags("--log-level=debug")
                .spawn();
        try {
            Conditions.await("the phase " + phase, () -> !server.handle().isAlive() || phase.hasBegun(server, files));
            Conditions.pause(Duration.of(random.nextInt(KILL_DELAY_MICROS_MAX), ChronoUnit.MICROS));
            assertThat(server.handle().isAlive())
                    .as("server is alive, log: %s", server.log())
                    .isTrue();
        } finally {
            server.kill();
        }
        return server.log().stream().noneMatch(line -> line.contains(ServerProcess.READY));
    }

    /** Runs a single client before the concurrent ones start. */
    private Client runSingleClient(ServerProcess server, String name, Random random, AtomicLong knownRevision) {
        ManagedChannel channel = Rpc.channel(server.endpoint());
        try {
            Random own = new Random(random.nextLong());
            ServerConnection connection = new ServerConnection(channel);
            Client client = new Client(connection, name + "alone", own, knownRevision, history, List.of(), false);
            client.runAlone(SINGLE_CLIENT_REQUESTS);
            return client;
        } finally {
            channel.shutdownNow();
        }
    }

    /** Runs clients against the server and kills it while they are active. */
    private void load(ServerProcess server, String name, Random random) throws InterruptedException {
        AtomicLong knownRevision = new AtomicLong(history.revision());
        List<Long> remainingLeases = leases.stream().sorted().toList();
        List<Client> clients = new ArrayList<>();
        clients.add(runSingleClient(server, name, random, knownRevision));
        // The kill depends on the number of revisions, not on time, so that slow machines test the same load.
        long killRevision = knownRevision.get() + 1 + random.nextInt(1 + random.nextInt(LOAD_REVISIONS_MAX));
        List<Thread> threads = new ArrayList<>();
        ConcurrentLinkedQueue<Throwable> failures = new ConcurrentLinkedQueue<>();
        for (int i = 0; i < CLIENTS; i++) {
            ManagedChannel channel = Rpc.channel(server.endpoint());
            List<Long> ownLeases = List.copyOf(remainingLeases.subList(
                    i * remainingLeases.size() / CLIENTS, (i + 1) * remainingLeases.size() / CLIENTS));
            ServerConnection connection = new ServerConnection(channel);
            Client client = new Client(
                    connection,
                    name + "c" + i,
                    new Random(random.nextLong()),
                    knownRevision,
                    history,
                    ownLeases,
                    i == 0);
            Thread thread = new Thread(
                    () -> {
                        try {
                            client.run();
                        } finally {
                            channel.shutdownNow();
                        }
                    },
                    name + "c" + i);
            thread.setUncaughtExceptionHandler((which, failure) -> failures.add(failure));
            clients.add(client);
            threads.add(thread);
        }
        threads.forEach(Thread::start);
        Conditions.holdsWithin(LOAD_MAX, Duration.ofMillis(1), () -> knownRevision.get() >= killRevision);
        server.kill();
        for (Thread thread : threads) {
            thread.join();
        }
        assertThat(failures).as("failures of clients").isEmpty();
        recorded = new ArrayList<>();
        clients.forEach(client -> recorded.addAll(client.recorded()));
        known = knownRevision.get();
    }
}
