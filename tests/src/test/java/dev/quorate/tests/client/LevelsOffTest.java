/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.NamedLocks;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Registration;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.View;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.platform.Metrics;
import dev.quorate.server.embed.EmbeddedMember;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.function.DoubleSupplier;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Repeats each call and recipe of the library, and checks that nothing grows with their number while the client is
 * busy. It measures threads, leases, streams, watchers, and the retained heap of each class. Caches and pending
 * cleanups make any of them grow for some time, so only growth in every batch of calls counts as a leak.
 */
@Tag("slow")
@Isolated
@Timeout(300)
class LevelsOffTest {
    private static final int ROUNDS = 40;
    private static final int BATCHES_MAX = 20;
    private static final int SMALLEST_OBJECT_BYTES = 16;
    private static final int REQUEST_BYTES_MAX = 4096;
    private static final Duration LONG = Duration.ofMinutes(10); // no leak may pass because it expires
    private static final Pattern CLASS_BYTES = Pattern.compile("\\d+: +\\d+ +(\\d+) +(\\S+)");

    private final Gauges gauges = new Gauges();
    private final EmbeddedMember member = EmbeddedMember.inMemory()
            .settings(Map.of(
                    "snapshot-count",
                    "10",
                    "snapshot-catchup-entries",
                    "10",
                    "max-request-bytes",
                    String.valueOf(REQUEST_BYTES_MAX)))
            .metrics(gauges)
            .listen("http://127.0.0.1:0")
            .start();
    private int names;

    private interface Round {
        void run(String newName) throws Exception;
    }

    @AfterEach
    void stop() {
        member.close();
    }

    @ParameterizedTest(name = "remote: {0}")
    @ValueSource(booleans = {false, true})
    void nothingGrowsWithTheNumberOfCalls(boolean remote) throws Exception {
        try (Quorate store = (remote ? Quorate.builder(member.clientUrls().get(0)) : Quorate.builder(member.services()))
                        .ttl(LONG)
                        .timeLimit(LONG)
                        .open();
                View view = store.follow("", update -> {});
                Registration registration = store.registration("registered", "")) {
            NamedLocks named = new NamedLocks(store, "named/");
            store.watch("", changes -> {});
            store.followLeader("one", leader -> {});
            levelsOff("one lock", name -> store.lock("one").close());
            levelsOff("keys", name -> {
                useKeys(store, name);
                writeOnce(store, "receipts/" + name);
                registration.set(name);
                view.await(store.put("key", name, LONG));
            });
            levelsOff("subscriptions", name -> subscribe(store, name));
            levelsOff("locks and elections", name -> contend(store, named.get(name), name));
            levelsOff("rejections", name -> beRejected(store, name + "x".repeat(REQUEST_BYTES_MAX)));
        }
    }

    private static void useKeys(Quorate store, String key) {
        store.put(key, "a");
        assertThat(store.get(key)).isPresent();
        assertThat(store.list(key)).hasSize(1);
        store.compareAndSet(key, "a", "b");
        store.compareAndSet(key, "a", "c", LONG);
        store.update(key, now -> "d");
        store.txn().when(Txn.exists(key)).then(Txn.put(key + "/", "e")).commit();
        get(store.services().kv().range(Txn.get(key)));
        store.put(key, "f", LONG);
        store.delete(key);
        store.deletePrefix(key);
    }

    private void writeOnce(Quorate store, String receipt) {
        store.txn().then(Txn.put("once", "a")).commitOnce(receipt, LONG);
        store.update("once", receipt + "/update", LONG, now -> "b");
        // The revocations stand for the expiry of the receipts.
        get(member.kv().range(Txn.list(receipt)))
                .kvs()
                .forEach(key -> get(member.leases().revoke(key.lease())));
    }

    private static void subscribe(Quorate store, String name) throws InterruptedException {
        store.watch(name, changes -> {}).close();
        store.view(name).close();
        store.followLeader(name, leader -> {}).close();
        store.register(name, "").close();
        try (Quorate part = store.namespace(name)) {
            part.follow("", update -> {});
            part.lock("left-open");
        }
    }

    private void contend(Quorate store, Lock named, String name) throws InterruptedException {
        named.lock();
        try {
            assertThat(store.holder("named/" + name)).isPresent();
        } finally {
            named.unlock();
        }
        Hold other = member.client().lock(name);
        assertThat(store.tryLock(name, Duration.ZERO)).isEmpty();
        assertThat(store.tryLock(name, Duration.ofMillis(1))).isEmpty();
        CompletableFuture<Boolean> led = new CompletableFuture<>();
        Subscription candidate =
                store.lead(name, "", term -> led.complete(store.leader(name).isPresent()));
        other.close();
        assertThat(get(led)).isTrue();
        candidate.close();
        Hold lost = store.lock(name).expireAfter(LONG);
        store.deletePrefix(name);
        assertThatThrownBy(lost::close).isInstanceOf(HoldLostException.class);
    }

    private static void beRejected(Quorate store, String tooLong) {
        assertThatThrownBy(() -> store.lock(tooLong)).isInstanceOf(QuorateException.class);
        assertThatThrownBy(() -> store.register(tooLong, "")).isInstanceOf(QuorateException.class);
        assertThatThrownBy(() -> store.put(tooLong, "", LONG)).isInstanceOf(QuorateException.class);
    }

    private void levelsOff(String calls, Round round) throws Exception {
        Map<String, Long> growing = measureAfterBatch(round);
        for (int batch = 0; batch < BATCHES_MAX && !growing.isEmpty(); batch++) {
            Map<String, Long> now = measureAfterBatch(round);
            growing.entrySet().removeIf(was -> now.getOrDefault(was.getKey(), 0L) - was.getValue() < ROUNDS / 2);
            growing.replaceAll(now::getOrDefault);
        }
        assertThat(growing)
                .as("resources that grow with each batch of %s", calls)
                .isEmpty();
    }

    /** Returns the use of each resource. The unit of the heap is the size of the smallest object. */
    private Map<String, Long> measureAfterBatch(Round round) throws Exception {
        for (int i = 0; i < ROUNDS; i++) {
            round.run("name-" + names++);
        }
        get(member.kv().compact(new CompactionRequest(member.client().put("compacted", ""), true)));
        Map<String, Long> used = new HashMap<>();
        CLASS_BYTES
                .matcher(liveObjects())
                .results()
                .forEach(row ->
                        used.merge(row.group(2), Long.parseLong(row.group(1)) / SMALLEST_OBJECT_BYTES, Long::sum));
        assertThat(used).containsKey(CompletableFuture.class.getName());
        used.put("threads", (long) ManagementFactory.getThreadMXBean().getThreadCount());
        used.put("leases", (long) get(member.leases().leases()).ids().size());
        used.put("streams", gauges.read("etcd_debugging_mvcc_watch_stream_total"));
        used.put("watchers", gauges.read("etcd_debugging_mvcc_watcher_total"));
        return used;
    }

    /** Returns the class histogram after a full collection. */
    private static String liveObjects() throws JMException {
        return (String) ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {new String[0]},
                        new String[] {String[].class.getName()});
    }

    private static final class Gauges implements Metrics {
        private final Map<String, DoubleSupplier> values = new ConcurrentHashMap<>();

        long read(String name) {
            return (long) Objects.requireNonNull(values.get(name), name).getAsDouble();
        }

        @Override
        public void gauge(String name, String help, DoubleSupplier value, String... labels) {
            values.put(name, value);
        }

        @Override
        public Counter counter(String name, String help, String... labels) {
            return amount -> {};
        }

        @Override
        public Histogram histogram(String name, String help, double[] buckets, String... labels) {
            return value -> {};
        }
    }
}
