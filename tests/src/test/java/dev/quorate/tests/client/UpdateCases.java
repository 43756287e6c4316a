/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.api.bytes.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Updates under contention, and those that keep a TTL. */
abstract class UpdateCases extends QuorateCases {
    private static final Duration HOUR = Duration.ofHours(1);

    private final String name = key("n");
    private final AtomicInteger attempts = new AtomicInteger();

    UpdateCases(QuorateContract target) {
        super(target);
    }

    private String increment(Optional<Entry> now) {
        attempts.incrementAndGet();
        return String.valueOf(now.map(entry -> Integer.parseInt(entry.text())).orElse(0) + 1);
    }

    /** Runs 64 threads for each client, which use all forms of an update, with and without a namespace. */
    private void count(List<Quorate> clients, int each) throws InterruptedException, ExecutionException {
        List<Callable<Entry>> calls = new ArrayList<>();
        for (int i = 0; i < 64 * each * clients.size(); i++) {
            Quorate client = clients.get(i % clients.size());
            String receipt = key("receipt/" + i);
            calls.add(List.<Callable<Entry>>of(
                            () -> client.update(name, this::increment),
                            () -> client.namespace(prefix).update("n", this::increment),
                            () -> client.update(name, receipt, HOUR, this::increment),
                            () -> client.updateKeepingTtl(name, HOUR, this::increment))
                    .get(i % 4));
        }
        ExecutorService threads = Executors.newFixedThreadPool(64 * clients.size());
        try {
            List<Integer> numbers = new ArrayList<>();
            for (Future<Entry> done : threads.invokeAll(calls)) {
                numbers.add(Integer.valueOf(done.get().text()));
            }
            assertThat(numbers.stream().sorted())
                    .isEqualTo(IntStream.rangeClosed(1, calls.size()).boxed().toList());
        } finally {
            threads.shutdownNow();
        }
    }

    /** Each thread may lose once before the queue exists, and again after each pause of a busy machine. */
    @Test
    void theThreadsOfOneClientTakeTurns() throws InterruptedException, ExecutionException {
        count(List.of(store), 3);
        assertThat(attempts.get()).isLessThan(4 * 192);
    }

    @Test
    @Tag("slow")
    void threeClientsWithManyThreadsAllFinish() throws InterruptedException, ExecutionException {
        count(List.of(another(), another(), another()), 1);
        assertThat(attempts.get()).isLessThan(10 * 192);
    }

    private long lease() {
        return leaseOf(Bytes.utf8(name));
    }

    private long grantedSeconds() {
        return get(store.services().leases().timeToLive(lease(), false)).grantedTtlSeconds();
    }

    @Test
    void anUpdateChangesOnlyTheValue() {
        store.put(name, "1", HOUR);
        long first = lease();
        store.update(name, this::increment);
        store.update(name, key("receipt"), HOUR, this::increment);
        assertThat(store.get(name).map(Entry::text)).hasValue("3");
        assertThat(lease()).isEqualTo(first);
    }

    @Test
    void eachFormReturnsTheEntryAsTheStoreHasIt() {
        Quorate part = store.namespace(prefix);
        AtomicInteger receipts = new AtomicInteger();
        List<Function<String, Entry>> forms = List.of(
                key -> part.update(key, this::increment),
                key -> part.updateKeepingTtl(key, HOUR, this::increment),
                key -> part.update(key, "receipt/" + receipts.incrementAndGet(), HOUR, this::increment));
        part.put("expiring", "0", HOUR);
        part.register("registered", "0");
        for (Function<String, Entry> update : forms) {
            String fresh = "new" + forms.indexOf(update);
            for (String key : List.of(fresh, fresh, "expiring", "registered")) {
                assertThat(update.apply(key)).isEqualTo(part.get(key).orElseThrow());
            }
        }
    }

    @Test
    void onlyANewKeyGetsTheTtl() {
        store.namespace(prefix).updateKeepingTtl("n", HOUR, this::increment);
        long first = lease();
        assertThat(grantedSeconds()).isEqualTo(3600);
        Entry stored = another().updateKeepingTtl(name, Duration.ofDays(1), this::increment);
        assertThat(store.get(name)).hasValue(stored).map(Entry::text).hasValue("2");
        assertThat(lease()).isEqualTo(first);

        store.put(name, "7");
        assertThat(store.updateKeepingTtl(name, HOUR, this::increment).text()).isEqualTo("8");
        assertThat(lease()).isZero();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> store.updateKeepingTtl(name, Duration.ZERO, this::increment));
    }

    @Test
    void aSharedLeaseKeepsAllItsKeys() {
        store.put(key("other"), "x", HOUR);
        long shared = leaseOf(Bytes.utf8(key("other")));
        store.txn().then(Txn.put(name, "1").withLease(shared)).commit();
        store.updateKeepingTtl(name, HOUR, this::increment);
        assertThat(get(store.services().leases().timeToLive(shared, true)).keys())
                .containsExactlyInAnyOrder(Bytes.utf8(name), Bytes.utf8(key("other")));
    }

    /** Returns a function that ends the key's lease in its first run, as an expiry does. */
    private Function<Optional<Entry>, String> afterLosingTheLease(List<String> seen, Runnable afterwards) {
        return now -> {
            seen.add(now.map(Entry::text).orElse("none"));
            if (seen.size() == 1) {
                get(store.services().leases().revoke(lease()));
                afterwards.run();
            }
            return increment(now);
        };
    }

    @Test
    void aKeyThatExpiresDuringTheCallIsCreatedAnew() {
        store.put(name, "5", Duration.ofDays(1));
        List<String> seen = new ArrayList<>();
        Entry stored = store.updateKeepingTtl(name, HOUR, afterLosingTheLease(seen, () -> {}));
        assertThat(seen).containsExactly("5", "none");
        assertThat(stored.text()).isEqualTo("1");
        assertThat(grantedSeconds()).isEqualTo(3600);
    }

    @Test
    void aRegistrationThatHasLostItsLeaseStaysOne() {
        Subscription registration = store.register(name, "5");
        Runnable awaitKey =
                () -> await("the registration", () -> store.get(name).isPresent());
        List<String> seen = new ArrayList<>();
        store.updateKeepingTtl(name, HOUR, afterLosingTheLease(seen, awaitKey));
        assertThat(seen).containsExactly("5", "5");

        store.delete(name);
        awaitKey.run();
        assertThat(store.get(name).map(Entry::text)).hasValue("6");
        registration.close();
        assertThat(store.get(name)).isEmpty();
    }
}
