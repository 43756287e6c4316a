/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.NamedLocks;
import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.seed.TestSeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The model "no two holders", beside all that shares a lock's prefix: ordinary keys, a nested name, overwritten keys,
 * etcd's own recipe, and clients that close during their work. No lease expires, so the rule has no exception.
 */
abstract class ExclusionCases extends QuorateCases {
    private static final Duration TTL = Duration.ofMinutes(10);

    private final Map<String, AtomicInteger> holders = new ConcurrentHashMap<>();
    private final String outer = key("m");
    private final String nested = outer + "/a";

    ExclusionCases(QuorateContract target) {
        super(target);
    }

    @Test
    @Tag("slow")
    void noLockHasTwoHolders() throws Exception {
        // More than a page, at one create revision, on both sides of the participants.
        store.txn()
                .then(IntStream.range(0, 100)
                        .mapToObj(n -> Txn.put(outer + "/" + Integer.toHexString(n * 41) + "x", "ordinary"))
                        .toArray(RequestOp[]::new))
                .commit();
        List<FutureTask<Boolean>> workers = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            Random random = new Random(31 * TestSeed.VALUE + i);
            Quorate client = another(builder -> builder.ttl(TTL));
            workers.add(new FutureTask<>(() -> {
                for (int step = 0; step < 30; step++) {
                    step(client, random);
                }
                return true;
            }));
            new Thread(workers.getLast()).start();
        }
        for (FutureTask<Boolean> worker : workers) {
            assertThat(worker.get()).isTrue();
        }
        await(
                "the deletion of the lost keys",
                () -> store.list(outer + "/").allMatch(entry -> entry.text().equals("ordinary")));
    }

    private void step(Quorate client, Random random) throws Exception {
        String name = random.nextBoolean() ? outer : nested;
        switch (random.nextInt(7)) {
            case 0 -> client.put(outer + "/" + random.nextInt(1000), "ordinary", TTL);
            case 1 -> lockAsEtcd(client);
            case 2 -> closeDuringTheWork(name);
            case 3 -> {
                Lock lock = new NamedLocks(client, prefix).get(name.substring(prefix.length()));
                lock.lock();
                try {
                    work(name, () -> {});
                } finally {
                    lock.unlock();
                }
            }
            default -> {
                Optional<Hold> got =
                        random.nextBoolean() ? Optional.of(client.lock(name)) : client.tryLock(name, Duration.ZERO);
                if (got.isPresent() && random.nextBoolean()) {
                    try (Hold _ = got.get()) {
                        work(name, () -> {});
                    }
                } else if (got.isPresent()) {
                    work(name, () -> overwrite(got.get()));
                    get(got.get().lost().toCompletableFuture());
                    assertThatThrownBy(got.get()::close).isInstanceOf(HoldLostException.class);
                }
            }
        }
    }

    private void overwrite(Hold hold) {
        store.put(hold.guard().range().key(), Bytes.utf8("overwritten"));
    }

    /** It would wait for ordinary keys, and the nested name has none. */
    private void lockAsEtcd(Quorate client) {
        long lease = get(client.services().leases().grant(new LeaseGrantRequest(TTL.toSeconds(), 0)))
                .id();
        get(client.services().locks().lock(Bytes.utf8(nested), lease));
        work(nested, () -> {});
        get(client.services().leases().revoke(lease));
    }

    /** The revocation stands for the end of the TTL. */
    private void closeDuringTheWork(String name) throws InterruptedException {
        Quorate client = another(builder -> builder.ttl(TTL));
        long lease = leaseOf(client.lock(name).guard().range().key());
        work(name, () -> {
            FutureTask<Boolean> hook = new FutureTask<>(client::close, true);
            new Thread(hook).start();
            get(hook);
        });
        get(store.services().leases().revoke(lease));
    }

    private void work(String name, Runnable event) {
        AtomicInteger count = holders.computeIfAbsent(name, _ -> new AtomicInteger());
        assertThat(count.incrementAndGet())
                .as("holders of %s, seed %d", name, TestSeed.VALUE)
                .isOne();
        event.run();
        store.put(key("work"), "done"); // gives a second holder time
        store.get(key("work"));
        count.decrementAndGet();
    }
}
