/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.apply;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.log.Logs;
import dev.quorate.schema.Command;
import dev.quorate.server.replication.Replication;
import dev.quorate.server.runtime.AsyncDelays;
import dev.quorate.server.runtime.MemberSettings;
import dev.quorate.server.runtime.RetriedWork;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Measures the store for {@link SpaceRule}, and takes the steps that it returns, up to the alarm {@code NOSPACE}.
 *
 * <p>A member that was away applies writes that were deleted and compacted long ago, and cannot tell whether it was
 * away. So each step waits for a read index. Only a leader whose store is plainly full raises the alarm at once, as
 * etcd does. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class SpaceAlarm {
    private static final Logger LOG = Logs.of(SpaceAlarm.class);

    private final RetriedWork checks = new RetriedWork(LOG, "check the quota against the cluster's current state");
    private final RetriedWork defragmentations = new RetriedWork(LOG, "defragment the store that exceeds its quota");
    private final MemberState state;
    private final Replication replication;
    private final MemberSettings settings;
    private final AsyncDelays delays;
    private final Supplier<CompletableFuture<?>> defragment;
    private final BooleanSupplier defragmenting;
    private final Command<?> activation;
    private final AtomicLong excessBytes = new AtomicLong(); // the cost of all entries that exceeded the quota
    private final AtomicInteger defragmentedSinceRemoval = new AtomicInteger();
    private volatile BooleanSupplier roomForCopy = () -> true;
    private volatile long marginCompaction = -1; // the last compaction after which this leader has had its margin
    private volatile boolean installed;
    private long flushCompaction; // guarded by this; the revision of the last compaction before the flush
    private CompletableFuture<?> flush = CompletableFuture.completedFuture(null); // guarded by this
    private @Nullable Check running; // guarded by this
    private @Nullable Check next; // guarded by this; the running check may have measured before a caller's write

    /** One decision. Its steps run one after the other. */
    private static final class Check {
        final CompletableFuture<Boolean> full = new CompletableFuture<>();
        long costBytes;
        long leastBytes = Long.MAX_VALUE; // of the store, since the member is known to be current
        long earlierExcessBytes = Long.MAX_VALUE; // at the first step
        CompletableFuture<?> defragmentation = CompletableFuture.completedFuture(null);
        int maintenanceWaits;
        int defragmented;
        boolean waited;
    }

    public SpaceAlarm(
            MemberState state,
            Replication replication,
            MemberSettings settings,
            AsyncDelays delays,
            Supplier<CompletableFuture<?>> defragment,
            BooleanSupplier defragmenting) {
        this.state = state;
        this.replication = replication;
        this.settings = settings;
        this.delays = delays;
        this.defragment = defragment;
        this.defragmenting = defragmenting;
        activation = new Command.Alarm(new AlarmRequest(AlarmAction.ACTIVATE, settings.memberId(), AlarmType.NOSPACE));
    }

    /** Sets the check of the free disk space, since a defragmentation may copy the data. */
    public void watchDisk(BooleanSupplier hasRoomForCopy) {
        roomForCopy = hasRoomForCopy;
    }

    /** Called when a snapshot has replaced the rows, whose space the store may still hold. */
    public void snapshotInstalled() {
        installed = true;
        defragmentedSinceRemoval.set(0);
    }

    /** Called periodically. Notes whether the latest compaction has left a leader well below its quota. */
    public void tick() {
        long compaction = state.store().compactRevision();
        long quota = state.quota().limitBytes();
        if (!leads()) {
            marginCompaction = -1;
        } else if (compaction != marginCompaction
                && state.compactor().whenDone().isDone()
                && state.engine().sizeOnDisk() < quota - quota / SpaceRule.MARGIN_DIVISOR) {
            marginCompaction = compaction;
        }
    }

    private boolean leads() {
        return replication.leaders().primaryTerm() != 0;
    }

    private SpaceRule.Store measure(long costBytes, boolean defragmentationPending) {
        boolean wasInMaintenance = defragmentationPending || isInMaintenance(); // it may end while the sizes are read
        long compaction = state.store().compactRevision();
        return new SpaceRule.Store(
                state.quota().limitBytes(),
                state.engine().sizeOnDisk(),
                state.engine().sizeInUse(),
                costBytes,
                wasInMaintenance || isInMaintenance(),
                installed || compaction > 0,
                compaction == marginCompaction);
    }

    private boolean isInMaintenance() {
        return defragmenting.getAsBoolean() || !isCompacted();
    }

    /** Returns whether the compacted rows no longer count as used. Starts the flush that this takes. */
    private synchronized boolean isCompacted() {
        long compaction = state.store().compactRevision();
        if (!state.compactor().whenDone().isDone()) {
            return false;
        } else if ((compaction > flushCompaction && flush.isDone()) || flush.isCompletedExceptionally()) {
            flushCompaction = compaction;
            defragmentedSinceRemoval.set(0);
            flush = replication.reads().runMaintenance(() -> {
                state.engine().flush();
                return true;
            });
        }
        return compaction <= flushCompaction && flush.isDone() && !flush.isCompletedExceptionally();
    }

    /** Called when an entry exceeds the quota. Returns the activation of the alarm, or null if that has to wait. */
    public @Nullable CompletableFuture<?> exceededByEntry(long costBytes) {
        excessBytes.addAndGet(costBytes);
        CompletableFuture<Boolean> raised = raiseAsLeader(costBytes);
        if (raised == null) {
            var unused = check(0);
        }
        return raised;
    }

    /** Raises the alarm if the store has no room for a write. Returns whether it is full, however long that takes. */
    public CompletableFuture<Boolean> raiseIfFull(long costBytes) {
        CompletableFuture<Boolean> raised = raiseAsLeader(costBytes);
        return raised == null ? check(costBytes) : raised;
    }

    /** As {@link #raiseIfFull}, but fails after the request timeout. The check goes on. */
    public CompletableFuture<Boolean> rejectsWrite(long costBytes) {
        CompletableFuture<Boolean> full = raiseIfFull(costBytes);
        if (full.isDone()) {
            return full;
        }
        CompletableFuture<Boolean> timeout = delays.afterMillis(settings.requestTimeoutMillis())
                .thenCompose(later -> CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception()));
        return full.applyToEither(timeout, answer -> answer); // unlike a copy, this leaves the check at the timeout
    }

    /** Returns null if the decision takes a check. */
    private @Nullable CompletableFuture<Boolean> raiseAsLeader(long costBytes) {
        long term = replication.leaders().primaryTerm();
        if (term == 0) {
            return null;
        } else if (state.alarms().isActive(AlarmType.NOSPACE)) {
            return CompletableFuture.completedFuture(true);
        }
        SpaceRule.Attempts none = new SpaceRule.Attempts(0, 0, 0, true, false);
        return SpaceRule.next(measure(costBytes, false), none) == SpaceRule.Step.RAISE_FULL
                ? replication.proposals().proposeInTerm(activation, term).handle((raised, failure) -> true)
                : null;
    }

    private CompletableFuture<Boolean> check(long costBytes) {
        Check check;
        synchronized (this) {
            check = next == null ? new Check() : next;
            check.costBytes = Math.max(check.costBytes, costBytes);
            next = check;
        }
        startNext();
        return check.full;
    }

    private void startNext() {
        Check check;
        synchronized (this) {
            check = next;
            if (check == null || (running != null && !running.full.isDone())) {
                return;
            }
            running = check;
            next = null;
        }
        run(check, 0);
    }

    /** Each step begins with a read index, since the member may have fallen behind during the last one. */
    private void run(Check check, long delayMillis) {
        var unused = delays.afterMillis(delayMillis)
                .thenCompose(later -> replication.reads().confirmHoweverLate())
                .thenCompose(current -> replication.reads().readOnPool(() -> step(check)))
                .thenCompose(step -> step)
                .whenComplete((done, failure) -> {
                    if (failure != null
                            && EtcdException.causeOf(failure) instanceof EtcdException known
                            && known.is(EtcdError.STOPPED)) {
                        check.full.completeExceptionally(known);
                    } else {
                        checks.report(failure);
                    }
                    if (check.full.isDone()) {
                        startNext();
                    } else {
                        run(check, failure == null ? 0 : settings.heartbeatMillis());
                    }
                });
    }

    /** Starts what has to happen next, or completes the check. */
    private CompletableFuture<?> step(Check check) {
        if (state.alarms().isActive(AlarmType.NOSPACE)) {
            return CompletableFuture.completedFuture(check.full.complete(true));
        }
        SpaceRule.Store store = measure(check.costBytes, !check.defragmentation.isDone());
        check.leastBytes = Math.min(check.leastBytes, store.size());
        check.earlierExcessBytes = Math.min(check.earlierExcessBytes, excessBytes.get());
        SpaceRule.Attempts attempts = new SpaceRule.Attempts(
                store.size() - check.leastBytes,
                excessBytes.get() - check.earlierExcessBytes,
                Math.max(check.defragmented, defragmentedSinceRemoval.get()), // compactions do not prolong a check
                roomForCopy.getAsBoolean(),
                !check.waited && !leads());
        return switch (SpaceRule.next(store, attempts)) {
            case ADMIT -> CompletableFuture.completedFuture(check.full.complete(false));
            case AWAIT_MAINTENANCE -> awaitMaintenance(check);
            case AWAIT_LEADER -> {
                check.waited = true;
                yield delays.afterMillis(settings.electionMillis() / 2);
            }
            case DEFRAGMENT -> startDefragmentation(check, store);
            case RAISE_FULL -> raise(check);
            case RAISE_OUTGROWN ->
                raise(
                        check,
                        "raising NOSPACE, because writes keep growing the store beyond its quota while space is freed",
                        "defragment after the compaction, or raise quota-backend-bytes; then disarm the alarm");
            case RAISE_NO_ROOM_FOR_COPY ->
                raise(
                        check,
                        "raising NOSPACE although the data fits the quota, because the disk has no room to defragment",
                        "free disk space or enlarge the volume, then defragment this member and disarm the alarm");
            case RAISE_STILL_FRAGMENTED ->
                raise(
                        check,
                        "raising NOSPACE although the data fits the quota, because defragmenting has not helped",
                        "defragment this member again, or raise quota-backend-bytes; then disarm the alarm");
        };
    }

    private CompletableFuture<?> startDefragmentation(Check check, SpaceRule.Store store) {
        check.defragmented++;
        defragmentedSinceRemoval.incrementAndGet();
        LOG.atInfo()
                .addKeyValue("size-bytes", store.size())
                .addKeyValue("size-in-use-bytes", store.used())
                .log("defragmenting the store, because only its unused space exceeds the quota");
        check.defragmentation = CompletableFuture.completedFuture(defragment)
                .thenCompose(start -> start.get()) // throws if the pool is full
                .whenComplete((done, failure) -> defragmentations.report(failure));
        return awaitMaintenance(check);
    }

    private CompletableFuture<?> awaitMaintenance(Check check) {
        if (++check.maintenanceWaits == settings.requestTimeoutMillis() / settings.heartbeatMillis()) {
            warn(
                    "the store exceeds its quota, and writes through this member wait until space is freed",
                    "use other members meanwhile, or raise quota-backend-bytes or compaction-batch-limit");
        }
        return delays.afterMillis(settings.heartbeatMillis());
    }

    private CompletableFuture<?> raise(Check check, String message, String remedy) {
        warn(message, remedy);
        return raise(check);
    }

    private CompletableFuture<?> raise(Check check) {
        return replication.proposals().propose(activation).thenRun(() -> check.full.complete(true));
    }

    private void warn(String message, String remedy) {
        LOG.atWarn()
                .addKeyValue("size-bytes", state.engine().sizeOnDisk())
                .addKeyValue("size-in-use-bytes", state.engine().sizeInUse())
                .addKeyValue("quota-bytes", state.quota().limitBytes())
                .addKeyValue("remedy", remedy)
                .log(message);
    }

    /** Fails the writes that wait for a check. */
    public void stop() {
        List<Check> open;
        synchronized (this) {
            open = Stream.concat(Stream.ofNullable(running), Stream.ofNullable(next))
                    .toList();
        }
        open.forEach(check -> check.full.completeExceptionally(EtcdError.STOPPED.exception()));
    }
}
