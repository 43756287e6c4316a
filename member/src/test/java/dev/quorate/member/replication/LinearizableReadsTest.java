/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.EventLoops;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Pools;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.mvcc.LeaseAttachments;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.schema.Buckets;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Thread on which a read runs, and its order relative to the Raft mailbox. */
class LinearizableReadsTest {
    private final List<String> events = new ArrayList<>();
    private final Queue<Runnable> shortReads = new ArrayDeque<>();
    private final Queue<Runnable> diskReads = new ArrayDeque<>();
    private final Queue<Runnable> longReads = new ArrayDeque<>();
    private final Queue<Runnable> maintenance = new ArrayDeque<>();
    private final List<Throwable> failures = new ArrayList<>();
    private final AppliedWaits waits = new AppliedWaits(4 * AppliedWaits.INTERVAL_MILLIS);
    private long nowNanos;
    private boolean confirms = true;
    private final Queue<Consensus.ReadIndexListener> pendingReadIndexes = new ArrayDeque<>();
    private final Consensus log = (Consensus) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {Consensus.class}, (proxy, method, arguments) -> {
                if (method.getName().equals("confirmsReadsAlone")) {
                    return confirms;
                }
                readIndex((Consensus.ReadIndexListener) arguments[0]);
                return null;
            });

    /** The calling thread processes the mailbox of the Raft node inside this call, which may confirm the read. */
    private void readIndex(Consensus.ReadIndexListener listener) {
        events.add("mailbox begins");
        if (confirms) {
            listener.confirmed(1);
        } else {
            pendingReadIndexes.add(listener);
        }
        events.add("mailbox ends");
    }

    private final LinearizableReads reads = new LinearizableReads(
            log,
            waits,
            MvccStore.open(new MapStorageEngine(Buckets.ALL), LeaseAttachments.NONE),
            new Environment(
                    new Clock() {
                        @Override
                        public long monotonicNanos() {
                            return nowNanos;
                        }

                        @Override
                        public long wallMillis() {
                            return 0;
                        }
                    },
                    Metrics.NONE,
                    new ScheduledThreadPoolExecutor(0),
                    new Pools(shortReads::add, diskReads::add, longReads::add, maintenance::add, Runnable::run),
                    null,
                    null,
                    null,
                    failures::add,
                    MemoryBudget.ofJvm(),
                    new ProblemList(new SystemClock(), Metrics.NONE)));

    private CompletableFuture<Boolean> read() {
        return reads.read(true, () -> events.add("read"), () -> true);
    }

    @Test
    void readsOnTheCallingThreadAfterReadIndexHasReturned() {
        waits.advance(1);
        assertThat(read()).isCompletedWithValue(true);
        assertThat(events).containsExactly("mailbox begins", "mailbox ends", "read");
        assertThat(shortReads).isEmpty();
    }

    @Test
    void aConfirmationWithoutATimeoutOutlastsAnOrdinaryOne() {
        CompletableFuture<?> ordinary = reads.confirm();
        CompletableFuture<?> late = reads.confirmHoweverLate();
        for (int i = 0; i < 10; i++) {
            waits.expire();
        }
        assertThat(ordinary).isCompletedExceptionally();
        assertThat(late).isNotDone();

        waits.advance(1);
        shortReads.remove().run();

        assertThat(late).isCompleted();
    }

    @Test
    void readsOnThePoolIfConfirmedLater() {
        waits.advance(1);
        confirms = false;
        CompletableFuture<Boolean> answer = read();
        pendingReadIndexes.remove().confirmed(1); // by the same thread, which processes the mailbox for another request
        assertThat(answer).isNotDone();
        shortReads.remove().run();
        assertThat(answer).isCompletedWithValue(true);
    }

    @Test
    void readsOnThePoolIfTheIndexIsAppliedLater() {
        CompletableFuture<Boolean> answer = read();
        waits.advance(1);
        assertThat(answer).isNotDone();
        shortReads.remove().run();
        assertThat(answer).isCompletedWithValue(true);
    }

    /** Runs a test on a new thread that is an event loop. The test runs the tasks of the loop. */
    private static void onEventLoop(Consumer<Queue<Runnable>> test) {
        Runnable body = () -> {
            Queue<Runnable> loop = new ArrayDeque<>();
            EventLoops.declare(loop::add);
            loop.remove().run();
            test.accept(loop);
        };
        CompletableFuture.runAsync(body, task -> new Thread(task).start()).join();
    }

    @Test
    void readsOfOneTurnShareAReadIndexAndReturnToTheirLoop() {
        confirms = false;
        onEventLoop(loop -> {
            List<CompletableFuture<Boolean>> gets = List.of(read(), read());
            CompletableFuture<Boolean> range = reads.read(true, () -> true, () -> false);
            loop.remove().run();
            CompletableFuture<Boolean> later = read();
            assertThat(pendingReadIndexes).hasSize(1);
            loop.remove().run();

            pendingReadIndexes.remove().confirmed(1);
            assertThat(loop).as("the index is not applied").isEmpty();
            waits.advance(1);
            assertThat(gets).noneMatch(CompletableFuture::isDone);
            loop.remove().run();
            assertThat(gets).allMatch(CompletableFuture::join);
            assertThat(range).isNotDone();
            longReads.remove().run();
            assertThat(range).isCompleted();
            assertThat(shortReads).isEmpty();

            assertThat(later).as("arrived after the request").isNotDone();
            pendingReadIndexes.remove().failed(Consensus.DropReason.TIMEOUT);
            assertThat(later).isCompletedExceptionally();
        });
    }

    @Test
    void theOnlyMemberDoesNotDeferTheReadsOfALoop() {
        waits.advance(1);
        onEventLoop(loop -> assertThat(read()).isCompletedWithValue(true));
    }

    private CompletableFuture<Long> readRows(long nanos) {
        return reads.readRows(true, "", RangeRequest.of(Bytes.utf8("key")), () -> nowNanos += nanos, () -> true);
    }

    @Test
    void readsLeaveTheirLoopWhileTheyWaitForTheDisk() {
        waits.advance(1);
        onEventLoop(loop -> {
            for (int i = 0; i < 11; i++) {
                assertThat(readRows(1_000_000)).isCompleted();
            }
            CompletableFuture<Long> waiting = readRows(1_000_000);
            assertThat(waiting).isNotDone();
            assertThat(read()).as("needs no rows").isCompleted();
            diskReads.remove().run();
            assertThat(waiting).isCompleted();

            for (int i = 0; i < 100; i++) {
                CompletableFuture<Long> cached = readRows(1000);
                diskReads.remove().run();
                assertThat(cached).isCompleted();
            }
            assertThat(readRows(1000)).isCompleted();
        });
    }

    @Test
    void rareDelaysAndLongReadsLeaveShortReadsOnTheirLoop() {
        waits.advance(1);
        onEventLoop(loop -> {
            CompletableFuture<Long> range = reads.readRows(
                    true, "", RangeRequest.of(Bytes.utf8("key")), () -> nowNanos += 1_000_000_000, () -> false);
            longReads.remove().run();
            assertThat(range).isCompleted();
            for (int i = 0; i < 5000; i++) {
                assertThat(readRows(i % 500 == 0 ? 4_000_000 : 1000)).isCompleted();
            }
        });
    }

    @Test
    void aCallerWithItsOwnThreadWaitsForTheDiskItself() {
        waits.advance(1);
        assertThat(List.of(readRows(1_000_000_000), readRows(1_000_000_000))).allMatch(CompletableFuture::isDone);
    }

    @Test
    void eachKindOfTaskCompletesWhileSlowerKindsWait() {
        CompletableFuture<Boolean> hash = reads.runMaintenance(() -> true);
        CompletableFuture<Boolean> range = reads.read(true, () -> true, () -> false);
        CompletableFuture<Boolean> get = read();
        waits.advance(1);

        shortReads.remove().run();
        assertThat(get).isCompleted();
        assertThat(range).isNotDone();
        longReads.remove().run();
        assertThat(range).isCompleted();
        assertThat(hash).isNotDone();
        maintenance.remove().run();
        assertThat(hash).isCompleted();
    }

    @Test
    void expectedErrorFailsOnlyTheRead() {
        SnapshotException planted = new SnapshotException("planted", null);
        CompletableFuture<Boolean> answer = reads.readOnPool(() -> {
            throw planted;
        });
        longReads.remove().run();
        assertThat(answer).isCompletedExceptionally();
        assertThat(failures).isEmpty();
    }

    @Test
    void unexpectedErrorFailsTheMemberButNotTheNextRead() {
        waits.advance(1);
        confirms = false;
        Error planted = new AssertionError("planted");
        CompletableFuture<Boolean> broken = reads.read(
                true,
                () -> {
                    throw planted;
                },
                () -> true);
        pendingReadIndexes.remove().confirmed(1);
        CompletableFuture<Boolean> next = read();
        pendingReadIndexes.remove().confirmed(1);
        shortReads.remove().run();
        assertThat(failures).containsExactly(planted);
        assertThat(broken).isCompletedExceptionally();
        assertThat(next).isCompletedWithValue(true);
    }
}
