/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.StatusResponse;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.RetriedWork;
import dev.quorate.mvcc.Gaps;
import dev.quorate.spi.Store;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Compacts the history of a member, so that overwriting keys never fills its quota.
 *
 * <p>The history is divided into generations. One ends after 50,000 revisions, or once it has taken an eighth of the
 * free quota, at most 64 MiB, or of the free memory for keys. Then all generations before it are compacted. Writes of
 * this program are counted as they start, and wait if they fill a generation before the previous compaction is done.
 * Writes of other clients are noticed four times per second. Thread-safe.
 *
 * <p>All members count generations, but only the leader compacts. A new leader makes up for a compaction that is
 * overdue by a whole generation, so restarts and leader changes neither discard history nor let it grow without bound.
 * They can delay a compaction: with frequent elections the history can grow to about four generations, and with
 * frequent restarts to 150,000 revisions.
 *
 * <p>An open list keeps its revision until it has not been read for a minute, or until the generations since its start
 * would take more than half of the quota that was free. In a cluster, only a list on the leader is protected.
 *
 * <p>Less than one generation is retained in three cases. A generation that has taken more than a quarter of the free
 * quota is compacted as soon as it ends. A single member that starts with a store larger than a generation retains
 * 1,000 revisions. A full store retains the last one to two seconds, if a compaction would help.
 *
 * <p>An instance on PostgreSQL that starts with more than one generation retains one generation of the latest writes,
 * once it leads. These rules for a startup apply once per {@link State}, so not when an embedded member restarts.
 */
@API(status = API.Status.INTERNAL)
public final class HistoryLimit {
    static final long GENERATION_REVISIONS = 50_000;
    private static final long GENERATION_BYTES_MAX = 64 << 20;
    private static final long GENERATION_BYTES_MIN = 64 << 10;
    private static final long INHERITED_REVISIONS = 1000;
    private static final long IDLE_LIST_NANOS = TimeUnit.MINUTES.toNanos(1);

    final RetriedWork compactions = new RetriedWork(Logs.of(HistoryLimit.class), "compact the history");
    public final State state;
    private final Kv kv;
    private final Maintenance maintenance;
    private final LongSupplier nanos;
    private final @Nullable MemoryShare keys;
    private final Host host;
    private final Set<OpenList> lists;

    // Guarded by this.
    private final Queue<Write<?>> waiting = new ArrayDeque<>();
    private long generationBytes = GENERATION_BYTES_MIN;
    private long lastSize = Long.MAX_VALUE; // so the first check counts no growth
    private long lastKeyBytes = Long.MAX_VALUE;
    private String reason = "the member has started with a long history"; // of the target
    private long target; // revision that is to be compacted, as far as the lists allow
    private long requested; // revision of the latest compaction
    private long compacted; // the same, once it is done
    private boolean checking; // until the compaction that a check starts is done
    private boolean failing; // a compaction needs a leader, and so do writes: they need not wait for it
    private boolean releasing;
    private boolean closed;

    /** The member whose history is limited. */
    interface Host {
        /** Returns whether the cluster has no other member. */
        boolean isAlone();

        /** Returns whether members may all be too short-lived to see a generation of the history end. */
        default boolean isShortLived() {
            return false;
        }

        long compactRevision();

        /** Returns the revision at which the last writes of a total size begin; 0 if the history is smaller. */
        long revisionBefore(long bytes);

        Gaps gaps();

        /** Called after each compaction. */
        void compacted(long revision, String reason);
    }

    /**
     * Creates the limit.
     *
     * @param keys the memory for keys; null if it ends no generation
     */
    HistoryLimit(
            Kv kv, Maintenance maintenance, LongSupplier nanos, @Nullable MemoryShare keys, Host host, State state) {
        this.kv = kv;
        this.maintenance = maintenance;
        this.nanos = nanos;
        this.keys = keys;
        this.host = host;
        this.state = state;
        lists = state.lists;
    }

    /** Called periodically, with the revision of the store. */
    void checkUnlessIdle(long revision) {
        synchronized (this) {
            if (closed || (revision == state.lastRevision && target <= compacted && lists.isEmpty())) {
                return;
            }
        }
        check();
    }

    /** Lets the next check compact up to a revision, as far as the open lists allow. */
    synchronized void discardBefore(long revision) {
        raiseTarget(revision, "the store is full");
    }

    private void raiseTarget(long revision, String cause) {
        if (revision > target) {
            target = revision;
            reason = cause;
        }
    }

    void close() {
        synchronized (this) {
            closed = true;
        }
        release();
    }

    /** Starts a write as soon as the history has room for it. Writes that wait keep their order. */
    public <T> CompletableFuture<T> admit(long bytes, Supplier<CompletableFuture<T>> call) {
        Write<T> delayed = null;
        synchronized (this) {
            if (hasRoom() && waiting.isEmpty() && !releasing) {
                state.writtenBytes += bytes;
            } else {
                delayed = new Write<>(bytes, call, new CompletableFuture<>());
                waiting.add(delayed);
            }
        }
        if (delayed == null) {
            return call.get();
        }
        release();
        return delayed.result();
    }

    private boolean hasRoom() {
        return state.writtenBytes < generationBytes || failing || closed;
    }

    /** Starts the waiting writes that have room, and a check if some remain. One thread at a time does so. */
    private void release() {
        synchronized (this) {
            if (releasing) {
                return;
            }
            releasing = true;
        }
        while (true) {
            Write<?> next;
            boolean checks;
            synchronized (this) {
                next = hasRoom() ? waiting.poll() : null;
                checks = next == null && !waiting.isEmpty() && !checking;
                if (next == null && !checks) {
                    releasing = false;
                    return;
                }
                state.writtenBytes += next == null ? 0 : next.bytes();
            }
            if (next == null) {
                check();
            } else {
                next.start();
            }
        }
    }

    private void check() {
        synchronized (this) {
            if (checking) {
                return;
            }
            checking = true;
        }
        var _ = maintenance.status().thenCompose(this::compact).whenComplete((done, failure) -> {
            boolean failed = failure != null && !is(failure, EtcdError.COMPACTED);
            synchronized (this) {
                checking = false;
                failing = failed;
                compacted = failing ? compacted : requested;
            }
            if (failure == null || !is(failure, EtcdError.STOPPED)) {
                compactions.report(failed ? failure : null);
            }
            release();
        });
    }

    private static boolean is(Throwable failure, EtcdError error) {
        return EtcdException.causeOf(failure) instanceof EtcdException known && known.is(error);
    }

    private CompletableFuture<?> compact(StatusResponse status) {
        long revision = observe(status);
        if (revision <= 0) {
            return CompletableFuture.completedFuture(status);
        }
        String cause = reason();
        CompletableFuture<?> compaction =
                kv.compact(new CompactionRequest(revision, true)).thenRun(() -> host.compacted(revision, cause));
        release();
        return compaction;
    }

    private synchronized String reason() {
        return reason;
    }

    /** Ends the generation if it is full, and returns the revision to compact; not positive for none. */
    private synchronized long observe(StatusResponse status) {
        long revision = status.header().revision();
        Gaps gaps = host.gaps();
        long retained = gaps.count(host.compactRevision(), revision);
        long size = status.dbSizeInUseBytes();
        long free = status.dbSizeQuotaBytes() <= 0 ? Long.MAX_VALUE : status.dbSizeQuotaBytes() - size;
        generationBytes = Math.clamp(free / 8, GENERATION_BYTES_MIN, GENERATION_BYTES_MAX);
        boolean written = state.generationStart >= 0 && revision != state.lastRevision;
        state.lastRevision = revision;
        boolean leads = host.isAlone() || status.leader() == status.header().memberId();
        long keyBytes = keys == null ? 0 : keys.usedBytes();
        long freeKeyBytes = keys == null ? Long.MAX_VALUE : keys.limitBytes() - keyBytes;
        if (state.generationStart < 0) {
            if (host.isAlone()) { // a program that restarts often never fills a generation
                target = gaps.back(revision, size < generationBytes ? GENERATION_REVISIONS : INHERITED_REVISIONS);
            } else if (host.isShortLived()) {
                // The last writes before this startup count as one generation. Older ones are compacted with the next
                // write, or at once if space is short.
                boolean lacksMemory = keyBytes > freeKeyBytes;
                long memoryBytes = lacksMemory ? Math.max(GENERATION_BYTES_MIN, freeKeyBytes / 8) : Long.MAX_VALUE;
                state.overdue = host.revisionBefore(Math.min(generationBytes, memoryBytes));
                target = size > free || lacksMemory ? state.overdue : 0;
            }
            state.generationStart = revision;
        } else if (revision < state.generationStart) { // after a rejoin, if the cluster was recovered or restored
            state.generationStart = revision;
            state.due = 0;
            state.overdue = 0;
        }
        state.grownKeyBytes += Math.max(0, keyBytes - lastKeyBytes);
        lastKeyBytes = keyBytes;
        state.grownBytes += Math.max(0, size - lastSize);
        lastSize = size;
        long bytes = Math.max(state.writtenBytes, state.grownBytes);
        long revisions = gaps.count(state.generationStart, revision);
        boolean fillsMemory = state.grownKeyBytes >= Math.max(GENERATION_BYTES_MIN, freeKeyBytes / 8);
        if (bytes >= generationBytes || fillsMemory || revisions >= GENERATION_REVISIONS) {
            state.overdue = Math.max(state.overdue, state.due);
            // With values that are large for the quota, even one generation is too much to retain.
            state.due = bytes > free / 4 || state.grownKeyBytes > freeKeyBytes / 4 ? revision : state.generationStart;
            raiseTarget(state.due, "a generation of the history is full");
            state.generationStart = revision;
            state.writtenBytes = 0;
            state.grownBytes = 0;
            state.grownKeyBytes = 0;
            lists.forEach(list -> list.retainedBytes += bytes);
            lists.removeIf(list -> list.retainedBytes + bytes > free);
        }
        if (!leads) {
            target = compacted;
        } else if (written) {
            raiseTarget(state.overdue, "an earlier leader has not compacted a full generation of the history");
            if (retained > 3 * GENERATION_REVISIONS) {
                raiseTarget(
                        gaps.back(revision, GENERATION_REVISIONS),
                        "the members restart before they count a full generation");
            }
        }
        long now = nanos.getAsLong();
        lists.removeIf(list -> list.isAbandoned(now));
        long allowed = lists.stream().mapToLong(list -> list.revision).reduce(target, Math::min);
        requested = Math.max(compacted, allowed);
        return requested > Math.max(compacted, host.compactRevision()) ? requested : 0;
    }

    /**
     * The generations and open lists, which each member of an embedded store continues from the former one. It refers
     * to no member, whose memory must be free during a restart. Its counts are guarded by the current limit.
     */
    public static final class State {
        private final Set<OpenList> lists = ConcurrentHashMap.newKeySet();
        private volatile long lastRevision; // of the latest check
        private long generationStart = -1; // a revision; negative before the first check
        private long writtenBytes; // in this generation, by this program
        private long grownBytes; // in this generation, by all clients
        private long grownKeyBytes; // in this generation
        private long due; // the target that the end of the last generation gave or would have given a leader
        private long overdue; // the same, one generation earlier

        /** Keeps the present revision for a list. */
        public Store.Retention retain() {
            OpenList list = new OpenList(lastRevision, lists);
            lists.add(list);
            return list;
        }
    }

    /** The reader sets only the volatile fields, so that an entry costs neither a lock nor a read of the clock. */
    private static final class OpenList implements Store.Retention {
        private final Set<OpenList> lists;
        volatile long revision;
        private volatile boolean read; // since the last check
        private boolean checked;
        private long readNanos;
        long retainedBytes;

        OpenList(long revision, Set<OpenList> lists) {
            this.revision = revision;
            this.lists = lists;
        }

        @Override
        public void renew(long listed) {
            if (!read) {
                revision = listed;
                read = true;
            }
        }

        boolean isAbandoned(long now) {
            readNanos = read || !checked ? now : readNanos;
            checked = true;
            read = false;
            return now - readNanos >= IDLE_LIST_NANOS;
        }

        @Override
        public void release() {
            lists.remove(this);
        }
    }

    /** A write that waits. */
    private record Write<T>(long bytes, Supplier<CompletableFuture<T>> call, CompletableFuture<T> result) {
        void start() {
            if (!result.isDone()) {
                var _ = CompletableFuture.completedFuture(call)
                        .thenCompose(Supplier::get)
                        .whenComplete((value, failure) -> {
                            if (failure == null) {
                                result.complete(value);
                            } else {
                                result.completeExceptionally(EtcdException.causeOf(failure));
                            }
                        });
            }
        }
    }
}
