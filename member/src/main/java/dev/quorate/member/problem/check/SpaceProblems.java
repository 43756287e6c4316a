/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.problem.StoreSpace;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.lease.Lessor;
import dev.quorate.member.apply.MemberState;
import dev.quorate.member.runtime.Environment;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.StoreReplacedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Checks the quota, the key index memory and the volume of a member. Called by one thread at a time. */
final class SpaceProblems {
    /** Without a reserve, the volume needs room for the next WAL files and for an engine's temporary files. */
    private static final long FREE_BYTES_MIN = 192 << 20;

    /** Estimates take at most this part of the time. */
    private static final int ESTIMATE_PAUSE_FACTOR = 100;

    private static final int UNUSED_LEASES_MIN = 5000;
    private static final long LONG_TTL_SECONDS = 600;

    private final MemberState state;
    private final Supplier<String> leaseSources;
    private final Environment environment;
    private final LongSupplier freeBytes;
    private final long reserve;
    private final AtomicBoolean estimating = new AtomicBoolean();
    private volatile double liveShare = Double.NaN;
    private volatile double deletedShare = Double.NaN;
    private volatile List<Long> estimated = List.of(); // revision, size and number of keys at that time
    private volatile long nextEstimateNanos;
    private volatile Map<String, String> prefixes = Map.of(); // by problem code
    private List<Problem> last = List.of();

    SpaceProblems(
            MemberState state,
            Supplier<String> leaseSources,
            Environment environment,
            LongSupplier freeBytes,
            long reserve) {
        this.state = state;
        this.leaseSources = leaseSources;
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
        boolean large = size > StoreSpace.HISTORY_SHARE * quota;
        // Before the first estimate, an engine may have to read all rows to tell their size.
        long used = large && !Double.isNaN(liveShare) ? Math.min(size, engine.sizeInUse()) : size;
        long revision = store.revision();
        long keyCount = store.count(new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY));
        List<Long> now = List.of(revision, used, keyCount);
        forgetOutdatedSample(used, keyCount);
        if (large) {
            estimateIfDue(now);
        }
        MemoryShare keys = environment.memory().share(MemoryBudget.Use.KEYS);
        double memory = (double) keys.usedBytes() / keys.limitBytes();
        boolean leased = 2L * state.lessor().size() * Lessor.LEASE_BYTES > keys.usedBytes();
        List<Problem> found = new ArrayList<>(new StoreSpace(
                        size / quota,
                        used / quota,
                        leased ? Double.NaN : memory,
                        state.keyMemory().hasSupersededVersions() ? liveShare : 1,
                        large ? deletedShare : Double.NaN,
                        revision,
                        store.historyLength(),
                        keyCount)
                .problems());
        if (!leased && state.keyMemory().problem().isPresent()) {
            found.add(
                    0,
                    ProblemCode.MEMORY_KEYS.of(
                            "keys and leases fill their share of the memory, so new keys are refused"));
        }
        if (!found.isEmpty()) {
            estimateIfDue(now);
            found.replaceAll(one -> one.withDetails(prefixes.getOrDefault(one.code(), "")));
        }
        leases(leased ? memory : 0, found);
        long free = freeBytes.getAsLong();
        if (reserve > 0 ? free - engine.diskBytesNeeded() < reserve : free < FREE_BYTES_MIN) {
            found.add(ProblemCode.DISK_FULL.of("the disk is nearly full: " + (free >> 20) + " MiB of space are left"));
        }
        return found;
    }

    /** @param memory the share of the key index memory that is in use if leases take most of that, and otherwise 0 */
    private void leases(double memory, List<Problem> found) {
        int count = state.lessor().size();
        boolean fill = memory > StoreSpace.MEMORY_SHARE;
        boolean many = fill || state.prefixQuotas().limitsLeases();
        long unused = many || count >= UNUSED_LEASES_MIN ? state.lessor().estimateUnused(LONG_TTL_SECONDS) : 0;
        if (many || unused >= UNUSED_LEASES_MIN) {
            String sources = leaseSources.get();
            String cause = "clients hold " + count + " leases"
                    + (unused > 0 ? ", of which about " + unused + " have no key and do not expire soon" : "")
                    + (fill
                            ? ", so " + Math.round(100 * memory) + " % of the memory for keys and leases is in use"
                            : "");
            found.add((fill ? ProblemCode.MEMORY_KEYS : ProblemCode.CLIENTS_LEASES)
                    .of(cause)
                    .withRemedy(ProblemCode.CLIENTS_LEASES.remedy()
                            + (fill ? ". If all are needed, raise the heap size on all members" : ""))
                    .withDetails(sources.isEmpty() ? "" : "the grants within two minutes were " + sources));
        }
    }

    /**
     * A sample would blame the wrong keys if the store has since doubled or halved, or has lost most of its keys, which
     * frees no space. So the next one is due.
     */
    private void forgetOutdatedSample(long used, long keyCount) {
        if (estimating.get() || prefixes.isEmpty()) {
            return;
        }
        if (used > 2 * estimated.get(1) || 2 * used < estimated.get(1) || 2 * keyCount < estimated.get(2)) {
            prefixes = Map.of();
            estimated = List.of();
            nextEstimateNanos = environment.clock().monotonicNanos();
        }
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
            Prefixes bytes = new Prefixes();
            Prefixes keys = new Prefixes();
            liveShare = state.store().estimateLiveBytes((key, size) -> {
                        bytes.add(key, size);
                        keys.add(key, 1);
                    })
                    / rowBytes;
            prefixes = Map.of(
                    ProblemCode.QUOTA_KEYS.text(), bytes.describe("the bytes"),
                    ProblemCode.MEMORY_KEYS.text(), keys.describe("the keys"),
                    ProblemCode.HISTORY_LARGE.text(),
                            Prefixes.ofHistory(state.store()).describe("the written bytes"));
            estimated = now;
        } catch (EtcdException e) {
            // A compaction has overtaken the sample, so the next poll takes another.
        } catch (StoreReplacedException e) {
            liveShare = Double.NaN;
        } finally {
            long end = environment.clock().monotonicNanos();
            nextEstimateNanos = end + ESTIMATE_PAUSE_FACTOR * (end - start);
            estimating.set(false);
        }
    }
}
