/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.HoldLostException;
import dev.quorate.NamedLocks;
import dev.quorate.Quorate;
import dev.quorate.api.seed.TestSeed;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.Lock;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

@Timeout(300)
@SuppressWarnings("LockNotBeforeTry") // closing the store releases all locks
class QuorateLockRegistryTest {
    private final Quorate store = Quorate.builder("mem:")
            .ttl(Duration.ofHours(1))
            .timeLimit(Duration.ofMinutes(4))
            .open();
    private final QuorateLockRegistry one = new QuorateLockRegistry(new NamedLocks(store, "locks/"));
    private final QuorateLockRegistry other = new QuorateLockRegistry(new NamedLocks(store, "locks/"));
    private final List<ExecutorService> threads =
            Stream.generate(Executors::newSingleThreadExecutor).limit(4).toList();

    @AfterEach
    void close() {
        threads.forEach(ExecutorService::shutdownNow);
        store.close();
    }

    private long keys() {
        return store.list("locks/").count();
    }

    private Lock lockOf(int thread, String name) {
        return (thread % 2 == 0 ? one : other).obtain(name);
    }

    static LongStream seeds() {
        return TestSeed.range(3);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void behavesLikeAReentrantLockForEachName(long seed) throws Exception {
        List<String> names = List.of("a", "a/b", "a%2Fb", "");
        int[] owners = new int[names.size()];
        int[] depths = new int[names.size()];
        Random random = new Random(seed);
        for (int step = 0; step < 300; step++) {
            int thread = random.nextInt(threads.size());
            int name = random.nextInt(names.size());
            Lock lock = lockOf(thread, names.get(name));
            boolean owns = depths[name] > 0 && owners[name] == thread;
            if (random.nextInt(3) == 0) {
                boolean free = owns || depths[name] == 0;
                assertThat(threads.get(thread).submit(() -> lock.tryLock()).get())
                        .as("step %d", step)
                        .isEqualTo(free);
                if (free) {
                    owners[name] = thread;
                    depths[name]++;
                }
            } else if (owns) {
                threads.get(thread).submit(lock::unlock).get();
                depths[name]--;
            } else {
                assertThatThrownBy(threads.get(thread).submit(lock::unlock)::get)
                        .hasCauseInstanceOf(IllegalMonitorStateException.class);
            }
            long held = Arrays.stream(depths).filter(depth -> depth > 0).count();
            assertThat(one.size() + other.size()).isEqualTo(held);
            Conditions.await(() -> keys() == held);
        }
    }

    @Test
    @Tag("slow")
    void neverHasTwoOwnersUnderContention() throws Exception {
        AtomicIntegerArray inside = new AtomicIntegerArray(2);
        List<Future<?>> runs = new ArrayList<>();
        for (int i = 0; i < threads.size(); i++) {
            int thread = i;
            runs.add(threads.get(thread).submit(() -> {
                Random random = new Random(TestSeed.VALUE + thread);
                for (int step = 0; step < 100; step++) {
                    int name = random.nextInt(inside.length());
                    Lock lock = lockOf(thread, "name" + name);
                    if (!lock.tryLock(random.nextInt(2), TimeUnit.MILLISECONDS)) {
                        lock.lock();
                    }
                    try {
                        assertThat(inside.incrementAndGet(name)).isEqualTo(1);
                        store.put("work", "done");
                        assertThat(inside.decrementAndGet(name)).isZero();
                    } finally {
                        lock.unlock();
                    }
                }
                return true;
            }));
        }
        for (Future<?> run : runs) {
            run.get();
        }
        assertThat(one.size() + other.size()).isZero();
    }

    /** Interrupts a call that waits for the lock "job". */
    private <T> Future<T> interrupted(Callable<T> call) throws InterruptedException {
        FutureTask<T> result = new FutureTask<>(call);
        Thread waiter = new Thread(result, "waiter");
        waiter.start();
        Conditions.await(() -> keys() == 2);
        waiter.interrupt();
        return result;
    }

    @Test
    void honoursInterruptsAsTheInterfaceDemands() throws Exception {
        Lock lock = one.obtain("job");
        Thread.currentThread().interrupt();
        assertThat(lock.tryLock()).isTrue();
        assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class);
        assertThatThrownBy(interrupted(() -> lock.tryLock(Long.MAX_VALUE, TimeUnit.DAYS))::get)
                .hasCauseInstanceOf(InterruptedException.class);
        Conditions.await(() -> keys() == 1);
        Future<Boolean> keptItsFlag = interrupted(() -> {
            lock.lock();
            lock.unlock();
            return Thread.interrupted();
        });
        lock.unlock();
        assertThat(keptItsFlag.get()).isTrue();
    }

    @Test
    void reportsALossAndCanThenBeLockedAgain() throws Exception {
        Lock lock = one.obtain("job");
        lock.lock();
        store.deletePrefix("locks/");
        Conditions.await(() -> {
            try {
                assertThat(lock.tryLock()).isTrue();
                lock.unlock();
                return false;
            } catch (HoldLostException e) {
                return true;
            }
        });
        assertThatThrownBy(lock::unlock).isInstanceOf(HoldLostException.class);
        assertThat(one.size()).isZero();
        assertThat(lock.tryLock()).isTrue();
        assertThat(keys()).isEqualTo(1);
    }

    @Test
    void refusesAKeyWithoutAStableText() {
        assertThatThrownBy(() -> one.obtain(new Object())).isInstanceOf(IllegalArgumentException.class);
    }

    private static LockRegistryLeaderInitiator campaign(QuorateLockRegistry registry) {
        var initiator = new LockRegistryLeaderInitiator(registry, new DefaultCandidate("id", "role"));
        initiator.setHeartBeatMillis(20);
        initiator.start();
        return initiator;
    }

    @Test
    void electsOneLeaderAndAnotherAfterALoss() throws Exception {
        LockRegistryLeaderInitiator first = campaign(one);
        Conditions.await(() -> first.getContext().isLeader());
        String key = store.list("locks/").findFirst().orElseThrow().key();
        Future<?> waiter = threads.get(0).submit(() -> other.obtain("role").lock());
        Conditions.await(() -> keys() == 2);
        store.delete(key);
        waiter.get();
        Conditions.await(() -> !first.getContext().isLeader());
        threads.get(0).submit(() -> other.obtain("role").unlock()).get();
        Conditions.await(() -> first.getContext().isLeader());

        LockRegistryLeaderInitiator second = campaign(other);
        Conditions.await(() -> keys() == 2);
        assertThat(second.getContext().isLeader()).isFalse();
        first.stop();
        Conditions.await(() -> second.getContext().isLeader());
        second.stop();
        Conditions.await(() -> keys() == 0 && one.size() + other.size() == 0);
    }
}
