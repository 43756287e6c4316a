/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.platform.EventLoops;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Pools;
import dev.quorate.member.runtime.Threads;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.StoreReplacedException;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Consensus.ReadIndexListener;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Executes reads. A linearizable read waits for a read index, so that it sees every write that was acknowledged before
 * it started.
 *
 * <p>A read that fails because a snapshot is replacing the store ({@link StoreReplacedException}) is retried when the
 * store is readable again.
 *
 * <p>In a cluster of one member, {@link Consensus#readIndex} may confirm the read before it returns. The read then runs
 * on the thread of the caller, after that call has returned: inside the call, the thread may be processing the mailbox
 * of the Raft node, which a read would delay. The log retries lost read index requests, and gives up after the request
 * timeout. With several members, the reads of an event loop go through {@link LoopReads}.
 *
 * <p>An unexpected failure of a read, for example a storage error, stops the member. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class LinearizableReads {
    private final Consensus consensus;
    private final AppliedWaits waits;
    private final MvccStore store;
    private final Pools pools;
    private final ReadExecutor executor;
    private final LongReads longReads;
    private final DiskWaits diskWaits;
    private final Metrics.Counter slow;
    private final Metrics.Counter failed;
    private final FaultHandler faults;
    private final ThreadLocal<@Nullable LoopReads> loops = ThreadLocal.withInitial(this::readsOfThisLoop);
    private volatile boolean suspended;

    public LinearizableReads(Consensus consensus, AppliedWaits waits, MvccStore store, Environment environment) {
        Metrics metrics = environment.metrics();
        this.consensus = consensus;
        this.waits = waits;
        this.store = store;
        this.pools = environment.pools();
        this.executor = new ReadExecutor(pools.shortReads());
        this.longReads = new LongReads(pools.longReads(), Threads.LONG_READS);
        this.diskWaits = new DiskWaits(environment.clock());
        this.faults = environment.faults();
        this.slow = metrics.counter(
                "etcd_server_slow_read_indexes_total",
                "The total number of pending read indexes not in sync with leader's or timed out read index requests.");
        this.failed = metrics.counter(
                "etcd_server_read_indexes_failed_total", "The total number of failed read indexes seen.");
    }

    /** While the store has data of a lost history, or is loaded after a loss, reads fail with {@code NO_LEADER}. */
    public void suspend(boolean now) {
        suspended = now;
    }

    /**
     * Executes a read.
     *
     * @param linearizable false for a read of the local state of this member
     * @param read the read; may throw an expected error
     * @param isShort returns whether the read is short enough for the thread of the caller; called when the read may
     *     start
     * @return the result; fails with {@code TIMEOUT} if no leader confirmed the read in time, or if this member has not
     *     applied the read index in time
     */
    public <T> CompletableFuture<T> read(boolean linearizable, Supplier<T> read, Supplier<Boolean> isShort) {
        return start(linearizable, new Attempt<>(new CompletableFuture<>(), read, isShort));
    }

    /**
     * Executes a read of rows in storage, as {@link #read} does. While short reads wait for the disk, those of an event
     * loop run on a pool, so that they wait side by side and delay no other call.
     *
     * @param address network address of the caller. With the request, it decides the turn of a {@linkplain LongReads
     *     long read}
     */
    public <T> CompletableFuture<T> readRows(
            boolean linearizable, String address, RequestOp request, Supplier<T> read, Supplier<Boolean> isShort) {
        Attempt<T> attempt = new Attempt<>(new CompletableFuture<>(), read, isShort);
        attempt.address = address;
        attempt.request = request;
        attempt.avoidsDisk = EventLoops.current() != null;
        return start(linearizable, attempt);
    }

    private <T> CompletableFuture<T> start(boolean linearizable, Attempt<T> attempt) {
        CompletableFuture<T> response = attempt.response;
        if (!linearizable) {
            executor.runOrSchedule(attempt);
            return response;
        }
        LoopReads loop = consensus.confirmsReadsAlone() ? null : loops.get();
        if (loop == null) {
            consensus.readIndex(attempt);
            attempt.readIndexReturned();
        } else {
            loop.add(attempt);
        }
        return response;
    }

    private @Nullable LoopReads readsOfThisLoop() {
        Executor loop = EventLoops.current();
        return loop == null ? null : new LoopReads(loop, consensus, waits, executor);
    }

    /** Pending read. It is also its own listener, to save allocations on the hot path. */
    private final class Attempt<T> implements ReadIndexListener, AppliedWaits.Waiter, ReadExecutor.Read {
        private final CompletableFuture<T> response;
        private final Supplier<T> read;
        private final Supplier<Boolean> isShort;
        private String address = "";
        private @Nullable RequestOp request;
        private @Nullable Executor pool; // unless it is a long read
        private boolean avoidsDisk;
        private boolean measured;

        // Written only by the calling thread. Other threads only compare it with themselves.
        private @Nullable Thread caller = Thread.currentThread(); // null after readIndex has returned
        private boolean appliedInCall;

        Attempt(CompletableFuture<T> response, Supplier<T> read, Supplier<Boolean> isShort) {
            this.response = response;
            this.read = read;
            this.isShort = isShort;
        }

        @Override
        public void confirmed(long index) {
            waits.whenApplied(index, this);
        }

        @Override
        public void applied() {
            if (Thread.currentThread().equals(caller)) {
                appliedInCall = true;
            } else {
                executor.add(this);
            }
        }

        /** Called by the calling thread when {@code readIndex} has returned. */
        void readIndexReturned() {
            caller = null;
            if (appliedInCall) {
                executor.runOrSchedule(this);
            }
        }

        @Override
        public void timedOut() {
            failed(DropReason.TIMEOUT);
        }

        @Override
        public void failed(DropReason reason) {
            (reason == DropReason.TIMEOUT ? slow : failed).add(1);
            response.completeExceptionally(Proposals.failureOf(reason));
        }

        @Override
        public boolean isShort() {
            try {
                boolean small = isShort.get();
                measured = small && avoidsDisk;
                if (measured && diskWaits.areLikely()) {
                    pool = pools.diskReads();
                    return false;
                }
                return small;
            } catch (StoreReplacedException e) {
                return false;
            } catch (RuntimeException | Error e) {
                failMember(e);
                return true;
            }
        }

        @Override
        public void schedule() {
            if (pool == null) {
                longReads.execute(address, request, this);
                return;
            }
            try {
                pool.execute(this::run);
            } catch (RejectedExecutionException e) {
                reject();
            }
        }

        @Override
        public void run() {
            if (response.isDone()) {
                return;
            }
            try {
                if (suspended && (request != null || pool == null)) { // a snapshot can still save the data
                    throw EtcdError.NO_LEADER.exception();
                }
                response.complete(measured ? diskWaits.measure(read) : read.get());
            } catch (StoreReplacedException e) {
                store.whenReadable().whenComplete((done, failure) -> {
                    if (failure == null) {
                        schedule();
                    } else {
                        response.completeExceptionally(EtcdError.STOPPED.exception());
                    }
                });
            } catch (EtcdException | SnapshotException expected) {
                // a SnapshotException means that a stored key is too long for the snapshot format
                response.completeExceptionally(expected);
            } catch (RuntimeException | Error e) {
                failMember(e);
            }
        }

        private void failMember(Throwable cause) {
            response.completeExceptionally(cause);
            faults.fail(cause);
        }

        @Override
        public void reject() {
            response.completeExceptionally(EtcdError.REQUEST_TOO_MANY_REQUESTS.exception());
        }
    }

    /**
     * Executes a long read of the local state on the pool for long reads.
     *
     * @param read the read; may throw an expected error
     */
    public <T> CompletableFuture<T> readOnPool(Supplier<T> read) {
        return read(false, read, () -> false);
    }

    /**
     * Executes a task over the whole local store on the pool for maintenance.
     *
     * @param task the task; may throw an expected error
     */
    public <T> CompletableFuture<T> runMaintenance(Supplier<T> task) {
        Attempt<T> attempt = new Attempt<>(new CompletableFuture<>(), task, () -> false);
        attempt.pool = pools.maintenance();
        attempt.schedule();
        return attempt.response;
    }

    /** Executes the next part of a read that has already started, on the thread of the caller. */
    public <T extends @Nullable Object> T continueRead(Supplier<T> part) {
        try {
            return part.get();
        } catch (EtcdException | StoreReplacedException expected) {
            throw expected;
        } catch (RuntimeException | Error e) {
            faults.fail(e);
            throw e;
        }
    }

    /** Completes when this member has applied every write that was acknowledged before the call. */
    public CompletableFuture<Void> confirm() {
        return read(true, () -> null, () -> true);
    }

    /** As {@link #confirm}, but once the leader has answered, it waits without a timeout for a member that lags. */
    public CompletableFuture<Boolean> confirmHoweverLate() {
        Attempt<Boolean> attempt = new Attempt<>(new CompletableFuture<>(), () -> true, () -> true);
        consensus.readIndex(new ReadIndexListener() {
            @Override
            public void confirmed(long index) {
                waits.whenApplied(index, attempt, false);
            }

            @Override
            public void failed(DropReason reason) {
                attempt.failed(reason);
            }
        });
        attempt.readIndexReturned();
        return attempt.response;
    }
}
