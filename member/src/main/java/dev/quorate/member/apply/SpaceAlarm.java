/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmMember;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.platform.Clock;
import dev.quorate.logging.Logs;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.runtime.LogKind.Trait;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.member.runtime.RetriedWork;
import dev.quorate.member.transfer.OpenSnapshots;
import dev.quorate.schema.Command;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Measures the store for {@link SpaceRule}, and takes the steps that it returns, up to the alarm {@code NOSPACE}.
 *
 * <p>A member that was away applies writes that were deleted and compacted long ago, and cannot tell whether it was
 * away. So each step waits for a read index. Only a leader whose store is plainly full raises the alarm at once, as
 * etcd does.
 *
 * <p>If an open snapshot has contributed to the alarm, a further check goes on freeing space, and then clears the
 * alarm. Thread-safe.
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
    private final Clock clock;
    private final Supplier<CompletableFuture<?>> defragment;
    private final BooleanSupplier defragmenting;
    private final Command<?> activation;
    private final AtomicLong excessBytes = new AtomicLong(); // the cost of all entries that exceeded the quota
    private final AtomicInteger defragmentedSinceRemoval = new AtomicInteger();
    private volatile BooleanSupplier roomForCopy = () -> true;
    /** The latest compact revision at which this leader's store was well below its quota; -1 for none. */
    private volatile long marginCompaction = -1;

    private volatile boolean snapshotLeftSpace;
    private volatile long defragmentedSnapshot; // ID of the oldest snapshot at the last defragmentation, or 0
    private volatile @Nullable Check clearing; // the only check that may clear the alarm; no write waits for it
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
        boolean clears;
        OpenSnapshots.@Nullable Entry snapshot; // the last one that a step has met; it may be closed
        long firstSnapshotNanos;
        boolean awaitedSnapshot;
    }

    public SpaceAlarm(
            MemberState state,
            Replication replication,
            MemberSettings settings,
            AsyncDelays delays,
            Clock clock,
            Supplier<CompletableFuture<?>> defragment,
            BooleanSupplier defragmenting) {
        this.state = state;
        this.replication = replication;
        this.settings = settings;
        this.delays = delays;
        this.clock = clock;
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
        snapshotLeftSpace = true;
        defragmentedSnapshot = 0;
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
                snapshotLeftSpace || compaction > 0,
                compaction == marginCompaction);
    }

    /** Returns the oldest open snapshot. If there is one, resets the count of defragmentations, as it pins space. */
    private OpenSnapshots.@Nullable Entry noteSnapshot() {
        OpenSnapshots.Entry oldest = state.openSnapshots().oldest();
        if (oldest != null) {
            snapshotLeftSpace = true;
            defragmentedSinceRemoval.set(0);
        }
        return oldest;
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
            defragmentedSnapshot = 0;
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
            var _ = check(0);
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

    /** Raises the alarm at once on a leader that is plainly full. Returns null if a {@link Check} must decide. */
    private @Nullable CompletableFuture<Boolean> raiseAsLeader(long costBytes) {
        long term = replication.leaders().primaryTerm();
        if (term == 0) {
            return null;
        } else if (state.alarms().isActive(AlarmType.NOSPACE)) {
            return CompletableFuture.completedFuture(true);
        }
        SpaceRule.Snapshot snapshot = SpaceRule.Snapshot.of(noteSnapshot() != null, false);
        SpaceRule.Attempts none = new SpaceRule.Attempts(0, 0, 0, true, false, snapshot, 0);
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
        var _ = delays.afterMillis(delayMillis)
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
        if (check.clears ? !mayClear(check) : state.alarms().isActive(AlarmType.NOSPACE)) {
            return CompletableFuture.completedFuture(check.full.complete(true));
        }
        OpenSnapshots.Entry snapshot = noteSnapshot();
        SpaceRule.Store store = measure(check.costBytes, !check.defragmentation.isDone());
        return switch (SpaceRule.next(store, attempts(check, store, snapshot))) {
            case ADMIT -> check.clears ? clear(check) : CompletableFuture.completedFuture(check.full.complete(false));
            case AWAIT_SNAPSHOT -> awaitSnapshot(check);
            case AWAIT_MAINTENANCE -> awaitMaintenance(check);
            case AWAIT_LEADER -> {
                check.waited = true;
                yield delays.afterMillis(settings.electionMillis() / 2);
            }
            case DEFRAGMENT -> startDefragmentation(check, store, snapshot);
            case RAISE_FULL -> raise(check);
            case RAISE_SNAPSHOT_OPEN ->
                raise(
                        check,
                        "raising NOSPACE although the data fits the quota, because an open snapshot holds space",
                        "let the snapshot finish, or stop its reader; this member then clears the alarm");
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

    private SpaceRule.Attempts attempts(Check check, SpaceRule.Store store, OpenSnapshots.@Nullable Entry snapshot) {
        if (snapshot != null) {
            check.firstSnapshotNanos = check.snapshot == null ? clock.monotonicNanos() : check.firstSnapshotNanos;
            check.snapshot = snapshot;
            check.defragmented = 0;
        }
        check.leastBytes = Math.min(check.leastBytes, store.size());
        check.earlierExcessBytes = Math.min(check.earlierExcessBytes, excessBytes.get());
        return new SpaceRule.Attempts(
                check.clears ? 0 : store.size() - check.leastBytes, // growth is not limited during the alarm
                excessBytes.get() - check.earlierExcessBytes,
                Math.max(check.defragmented, defragmentedSinceRemoval.get()), // a compaction resets only the latter
                roomForCopy.getAsBoolean(),
                !check.waited && !leads(),
                SpaceRule.Snapshot.of(snapshot != null, snapshot != null && snapshot.id() == defragmentedSnapshot),
                check.clears || snapshot == null ? 0 : secondsSince(check.firstSnapshotNanos));
    }

    private long secondsSince(long nanos) {
        return TimeUnit.NANOSECONDS.toSeconds(clock.monotonicNanos() - nanos);
    }

    private CompletableFuture<?> startDefragmentation(
            Check check, SpaceRule.Store store, OpenSnapshots.@Nullable Entry snapshot) {
        if (snapshot == null) {
            check.defragmented++;
            defragmentedSinceRemoval.incrementAndGet();
        } else {
            defragmentedSnapshot = snapshot.id();
        }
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
        if (!check.clears && ++check.maintenanceWaits == settings.requestTimeoutMillis() / settings.heartbeatMillis()) {
            warn(
                    check,
                    "the store exceeds its quota, and writes through this member wait until space is freed",
                    "use other members meanwhile, or raise quota-backend-bytes or compaction-batch-limit");
        }
        return delays.afterMillis(settings.heartbeatMillis());
    }

    private CompletableFuture<?> awaitSnapshot(Check check) {
        if (!check.clears && !check.awaitedSnapshot) {
            check.awaitedSnapshot = true;
            warn(
                    check,
                    "the store exceeds its quota, and writes through this member wait for an open snapshot",
                    "use other members meanwhile, stop the snapshot's reader, or raise quota-backend-bytes");
        }
        return delays.afterMillis(settings.heartbeatMillis());
    }

    /** Warns and raises the alarm. If a snapshot was open, starts a further check that may clear the alarm. */
    private CompletableFuture<?> raise(Check check, String message, String remedy) {
        warn(check, message, remedy);
        return raise(check).thenRun(() -> {
            if (check.snapshot != null && !check.clears) {
                Check further = new Check();
                further.clears = true;
                further.costBytes = check.costBytes;
                clearing = further;
                run(further, 0);
            }
        });
    }

    private CompletableFuture<?> raise(Check check) {
        if (check.clears) {
            warn(
                    check,
                    "NOSPACE stays active, because this member cannot free enough space",
                    "compact and defragment, or raise quota-backend-bytes; then disarm the alarm");
            return CompletableFuture.completedFuture(check.full.complete(true));
        }
        return replication.proposals().propose(activation).thenRun(() -> check.full.complete(true));
    }

    private boolean mayClear(Check check) {
        return check.equals(clearing)
                && state.alarms().isActive(new AlarmMember(settings.memberId(), AlarmType.NOSPACE));
    }

    private CompletableFuture<?> clear(Check check) {
        AlarmRequest request = new AlarmRequest(AlarmAction.DEACTIVATE, settings.memberId(), AlarmType.NOSPACE);
        return replication.proposals().propose(new Command.Alarm(request)).thenRun(() -> {
            LOG.atInfo().log("cleared NOSPACE, because the space that a snapshot held is free");
            check.full.complete(false);
        });
    }

    private void warn(Check check, String message, String remedy) {
        LoggingEventBuilder event = LOG.atWarn();
        OpenSnapshots.Entry snapshot = check.snapshot;
        if (snapshot != null) {
            event = event.addKeyValue("snapshot-for", snapshot.reader())
                    .addKeyValue("snapshot-age-seconds", secondsSince(snapshot.openedNanos()))
                    .addKeyValue("open-snapshots", state.openSnapshots().count());
        }
        event.addKeyValue("size-bytes", state.engine().sizeOnDisk())
                .addKeyValue("size-in-use-bytes", state.engine().sizeInUse())
                .addKeyValue("quota-bytes", state.quota().limitBytes())
                .addKeyValue(
                        "remedy",
                        settings.log().has(Trait.HOLDS_STORE)
                                ? remedy + ". An instance defragments and disarms by itself once it has room"
                                : remedy)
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
