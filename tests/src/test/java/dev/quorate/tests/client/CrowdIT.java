/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.View;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Thousands of threads use one client with the default TTL, and its member pauses. The limits on the traffic are for
 * each thread, and several times what a thread needs alone. {@code CrowdSimulation} measures its growth.
 */
@Tag("extended")
@Tag("alone") // it fills the CPU, and its leases expire in real time
class CrowdIT {
    private static final int THREADS = 1_000;
    private static final int UPDATES = 5_000;
    private static final int PUTS_PER_TXN = 100;
    private static final int HOLD_BYTES_MAX = 10_000;
    private static final Duration PAUSE = Duration.ofSeconds(4);
    private static final Duration TTL = Duration.ofSeconds(10);

    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    @TempDir
    Path folder;

    private interface Caller<T> {
        T call(int number) throws InterruptedException;
    }

    @AfterEach
    void interruptThreads() {
        threads.shutdownNow();
    }

    @ParameterizedTest
    @ValueSource(strings = {"quorate", "etcd"})
    void crowdKeepsItsLocksAndViewsThroughAPauseOfItsMember(String server) throws IOException, InterruptedException {
        Path program = server.equals("etcd") ? TestPrograms.etcdProgramOrSkip("etcd") : TestPrograms.quorate();
        try (ServerProcess member = ServerCommand.of(program, folder)
                        .flags("--unsafe-no-fsync=true")
                        .start();
                Quorate store = Quorate.builder(ServerCommand.url(member.port()))
                        .timeLimit(Results.PATIENCE)
                        .open()) {
            List<Hold> holds = new ArrayList<>(List.of(store.lock("older")));
            updateOneKey(store);
            holds.addAll(hold(member, _ -> store.readLock("readers")));
            holds.addAll(hold(member, _ -> store.permit("permits", THREADS)));
            holds.addAll(hold(member, i -> store.lock("locks/" + i + "x")));
            Set<Integer> notified = ConcurrentHashMap.newKeySet();
            List<View> views = together(
                    THREADS, i -> store.view("views/" + i + "/", changes -> changes.forEach(_ -> notified.add(i))));

            member.signal("STOP");
            try {
                Conditions.pause(PAUSE);
            } finally {
                member.signal("CONT");
            }
            Conditions.pause(TTL); // a lease that is no longer renewed ends meanwhile
            for (int first = 0; first < THREADS; first += PUTS_PER_TXN) {
                RequestOp[] puts = IntStream.range(first, first + PUTS_PER_TXN)
                        .mapToObj(i -> Txn.put("views/" + i + "/key", ""))
                        .toArray(RequestOp[]::new);
                store.txn().then(puts).commit();
            }

            Conditions.await("a change in each view", () -> notified.size() == THREADS);
            assertThat(holds.stream().filter(hold -> !hold.isHeld()).count())
                    .as("lost holds")
                    .isZero();
            assertThat(metric(member, "grpc_server_started_total{grpc_method=\"Watch\""))
                    .as("watch streams")
                    .isBetween(1.0, 4.0 * THREADS);
            together(THREADS, i -> {
                views.get(i).close();
                return i;
            });
            together(holds.size(), i -> {
                holds.get(i).close();
                return i;
            });
            assertThat(store.list("").map(entry -> entry.key()))
                    .allMatch(key -> key.equals("counter") || key.startsWith("views/"));
        }
    }

    private void updateOneKey(Quorate store) {
        AtomicInteger attempts = new AtomicInteger();
        together(
                UPDATES,
                _ -> store.update("counter", now -> {
                    attempts.incrementAndGet();
                    return String.valueOf(
                            now.map(entry -> Integer.parseInt(entry.text())).orElse(0) + 1);
                }));
        assertThat(store.get("counter").orElseThrow().text()).isEqualTo(String.valueOf(UPDATES));
        assertThat(attempts).as("attempts of all updates").hasValueLessThanOrEqualTo(4 * UPDATES);
    }

    private List<Hold> hold(ServerProcess member, Caller<Hold> caller) throws IOException {
        String sent = "etcd_network_client_grpc_sent_bytes_total";
        double before = metric(member, sent);
        List<Hold> holds = together(THREADS, caller);
        assertThat((metric(member, sent) - before) / THREADS)
                .as("bytes of responses for each hold")
                .isBetween(1.0, (double) HOLD_BYTES_MAX);
        return holds;
    }

    /** Starts the callers at the same moment, and returns their results. */
    private <T> List<T> together(int count, Caller<T> caller) {
        CountDownLatch go = new CountDownLatch(1);
        List<Future<T>> calls = IntStream.range(0, count)
                .mapToObj(number -> threads.submit(() -> {
                    go.await();
                    return caller.call(number);
                }))
                .toList();
        go.countDown();
        Conditions.retry(
                "the end of all calls",
                () -> calls.stream().filter(Future::isDone).count(),
                done -> done == count);
        return calls.stream().map(Results::get).toList();
    }

    private static double metric(ServerProcess member, String series) throws IOException {
        try (InputStream page = URI.create(ServerCommand.url(member.port()) + "/metrics")
                .toURL()
                .openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(series))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                    .sum();
        }
    }
}
