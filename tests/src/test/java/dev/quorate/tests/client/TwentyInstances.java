/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Change;
import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.log.postgres.TestPostgres;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Twenty embedded instances use locks, registrations and watches through a restart and a crash of the database. That
 * takes about a minute, so the class has a name that the build selects only on request.
 */
class TwentyInstances {
    private static final int COUNT = 20;
    private static final int LOCKS = 3;

    /** The TTL of a registration, so one that is no longer renewed ends meanwhile. */
    private static final Duration IDLE = Duration.ofSeconds(10);

    private final AtomicIntegerArray holders = new AtomicIntegerArray(LOCKS);
    private final AtomicLongArray tokens = new AtomicLongArray(LOCKS);
    private final AtomicIntegerArray rounds = new AtomicIntegerArray(COUNT);
    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    private final AtomicInteger unknown = new AtomicInteger();
    private final List<Future<?>> workers = new ArrayList<>();
    private volatile boolean stopped;

    @Test
    void keepLocksRegistrationsAndWatchesThroughRestarts() throws InterruptedException {
        try (TestPostgres server = CountedStore.startServer();
                CountedStore store = new CountedStore(server)) {
            List<Quorate> all = store.start(COUNT);
            for (int i = 0; i < COUNT; i++) {
                all.get(i).register("service/" + i, "");
                Conditions.pause(Duration.ofMillis(150)); // spreads the renewals
            }
            List<Entry> registered = all.get(0).list("service/").toList();
            printIdleCost("at first", store);

            List<Queue<Change>> watched = new ArrayList<>();
            for (Quorate instance : all) {
                Queue<Change> changes = new ConcurrentLinkedQueue<>();
                instance.watch("event/", changes::addAll);
                watched.add(changes);
            }
            List<Quorate> clients = all.stream().map(store::patientClientOf).toList();
            try (Hold standing = clients.get(1).lock("standing")) {
                workThroughRestarts(server, clients);
                assertThat(all.get(2).tryLock("standing", Duration.ZERO)).isEmpty();
                assertThat(standing.isHeld()).isTrue();
            }
            requireAllEvents(all.get(0), watched);

            restart(server, server::stop, all);
            printIdleCost("after a restart without load", store);
            for (Quorate instance : all) { // a registration that has returned would have another revision
                assertThat(instance.list("service/")).hasSize(COUNT).containsExactlyElementsOf(registered);
            }
        }
    }

    private static void restart(TestPostgres server, Runnable end, List<Quorate> all) {
        long start = System.nanoTime();
        end.run();
        server.start();
        long up = System.nanoTime();
        all.forEach(instance -> instance.get("any"));
        System.out.println("the database has restarted in " + (up - start) / 1_000_000 + " ms, and all instances serve "
                + (System.nanoTime() - up) / 1_000_000 + " ms later");
    }

    private static void printIdleCost(String when, CountedStore store) throws InterruptedException {
        Conditions.pause(Duration.ofSeconds(3));
        CountedStore.Cost cost = store.costOf(() -> Conditions.pause(IDLE));
        System.out.println(
                "idle " + when + ": " + Math.round(cost.sent() / cost.seconds()) + " statements per second; " + cost);
    }

    private void workThroughRestarts(TestPostgres server, List<Quorate> all) {
        ExecutorService threads = Executors.newFixedThreadPool(COUNT);
        try {
            IntStream.range(0, COUNT)
                    .forEach(i -> workers.add(threads.submit(() -> {
                        while (!stopped) {
                            writeUnderALock(all.get(i), i);
                        }
                        return true;
                    })));
            awaitRounds();
            for (Runnable end : List.<Runnable>of(server::stop, server::crash)) {
                restart(server, end, all);
                awaitRounds();
            }
            stopped = true;
            workers.forEach(Results::get);
        } finally {
            threads.shutdownNow();
        }
    }

    /** Fails if the hold is lost, since the outages are shorter than its TTL. */
    private void writeUnderALock(Quorate instance, int number) throws InterruptedException {
        int lock = (number + rounds.get(number)) % LOCKS;
        String key = "event/" + number + "/" + rounds.get(number);
        try (Hold hold = instance.lock("lock" + lock)) {
            assertThat(holders.incrementAndGet(lock)).as("holders of a lock").isOne();
            assertThat(tokens.getAndSet(lock, hold.token()))
                    .as("the previous token")
                    .isLessThan(hold.token());
            try {
                assertThat(instance.compareAndSet(key, null, ""))
                        .as("%s is new", key)
                        .isTrue();
                acknowledged.add(key);
            } catch (UnknownOutcomeException e) {
                unknown.incrementAndGet();
            }
            holders.decrementAndGet(lock);
        }
        rounds.incrementAndGet(number);
    }

    private void awaitRounds() {
        int[] before = IntStream.range(0, COUNT).map(rounds::get).toArray();
        Conditions.await("ten more holds on each instance", () -> {
            workers.stream().filter(Future::isDone).forEach(Results::get);
            return IntStream.range(0, COUNT).allMatch(i -> rounds.get(i) >= before[i] + 10);
        });
    }

    private void requireAllEvents(Quorate writer, List<Queue<Change>> watched) {
        long last = writer.put("event/last", "");
        List<Change> stored = writer.list("event/")
                .sorted(Comparator.comparingLong(Entry::revision))
                .map(entry -> new Change(
                        entry.keyBytes(), entry.bytes(), entry.revision(), entry.revision(), 1, 0, Change.Kind.CREATED))
                .toList();
        assertThat(stored).map(Change::key).containsAll(acknowledged);
        for (Queue<Change> changes : watched) {
            Conditions.await("the last event", () -> changes.stream().anyMatch(change -> change.revision() == last));
            assertThat(List.copyOf(changes)).isEqualTo(stored);
        }
        System.out.println(
                "each watch has all " + stored.size() + " events; writes with an unknown outcome: " + unknown);
    }
}
