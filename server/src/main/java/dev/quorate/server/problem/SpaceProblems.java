/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.problem;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.problem.StoreSpace;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.StoreReplacedException;
import dev.quorate.server.apply.MemberState;
import dev.quorate.server.runtime.Environment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/** Checks the quota, the key index memory and the volume of a member. Called by one thread at a time. */
final class SpaceProblems {
    /** Without a reserve, the volume needs room for the next WAL files and for an engine's temporary files. */
    private static final long FREE_BYTES_MIN = 192 << 20;

    /** Estimates take at most this part of the time. */
    private static final int ESTIMATE_PAUSE_FACTOR = 100;

    private final MemberState state;
    private final Environment environment;
    private final LongSupplier freeBytes;
    private final long reserve;
    private final AtomicBoolean estimating = new AtomicBoolean();
    private volatile double liveShare = Double.NaN;
    private volatile double deletedShare = Double.NaN;
    private volatile List<Long> estimated = List.of(); // revision and size of the store at that time
    private volatile long nextEstimateNanos;
    private List<Problem> last = List.of();

    SpaceProblems(MemberState state, Environment environment, LongSupplier freeBytes, long reserve) {
        this.state = state;
        this.environment = environment;
        this.freeBytes = freeBytes;
        this.reserve = reserve;
        nextEstimateNanos = environment.clock().monotonicNanos();
    }

    List<Problem> problems() {
        try {
            last = state.store().whenReadable().isDone() ? measure() : last;
        } catch (StoreReplacedException e) {
            // A snapshot is being installed, so the last result stands.
        }
        return last;
    }

    private List<Problem> measure() {
        MvccStore store = state.store();
        StorageEngine engine = state.engine();
        double quota = state.quota().limitBytes() > 0 ? state.quota().limitBytes() : Double.NaN;
        long size = engine.sizeOnDisk();
        long used = size;
        if (size > StoreSpace.HISTORY_SHARE * quota) {
            // Before the first estimate, an engine may have to read all rows to tell their size.
            used = Double.isNaN(liveShare) ? size : Math.min(size, engine.sizeInUse());
            estimateIfDue(List.of(store.revision(), used));
        }
        MemoryShare keys = environment.memory().share(MemoryBudget.Use.KEYS);
        long revision = store.revision();
        List<Problem> found = new ArrayList<>(new StoreSpace(
                        size / quota,
                        used / quota,
                        (double) keys.usedBytes() / keys.limitBytes(),
                        state.keyMemory().hasSupersededVersions() ? liveShare : 1,
                        size > StoreSpace.HISTORY_SHARE * quota ? deletedShare : Double.NaN,
                        revision,
                        revision - Math.max(1, store.compactRevision()),
                        store.count(new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY)))
                .problems());
        if (state.keyMemory().problem().isPresent()) {
            found.add(
                    0,
                    ProblemCode.MEMORY_KEYS.of(
                            "keys and leases fill their share of the memory, so new keys are refused"));
        }
        long free = freeBytes.getAsLong();
        if (reserve > 0 ? free - engine.diskBytesNeeded() < reserve : free < FREE_BYTES_MIN) {
            found.add(ProblemCode.DISK_FULL.of("the disk is nearly full: " + (free >> 20) + " MiB of space are left"));
        }
        return found;
    }

    /** An estimate reads rows, so it runs in the background. */
    private void estimateIfDue(List<Long> now) {
        boolean due = !now.equals(estimated) && environment.clock().monotonicNanos() - nextEstimateNanos >= 0;
        if (due && estimating.compareAndSet(false, true)) {
            try {
                environment.pools().maintenance().execute(() -> estimate(now));
            } catch (RejectedExecutionException e) {
                estimating.set(false); // the pool is busy, or the member stops
            }
        }
    }

    private void estimate(List<Long> now) {
        long start = environment.clock().monotonicNanos();
        try {
            double rowBytes = (double) state.engine().uncompressedSize();
            deletedShare = state.store().estimateDeletedBytes() / rowBytes;
            liveShare = state.store().estimateLiveBytes() / rowBytes;
            estimated = now;
        } catch (StoreReplacedException e) {
            liveShare = Double.NaN;
        } finally {
            long end = environment.clock().monotonicNanos();
            nextEstimateNanos = end + ESTIMATE_PAUSE_FACTOR * (end - start);
            estimating.set(false);
        }
    }
}
