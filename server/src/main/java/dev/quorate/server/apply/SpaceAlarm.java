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
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Raises the alarm {@code NOSPACE} when this member exceeds its quota, unless the excess belongs to the past.
 *
 * <p>A member that was away applies writes that were deleted and compacted long ago, and has missed the defragmentation
 * that followed them, which is not in the log. It cannot tell whether it was away. So it first waits for a read index
 * and for its compaction. If its data then fits the quota and no other member raises the alarm, it defragments.
 *
 * <p>Only a leader whose store has filled up during its own term raises the alarm at once, as etcd does. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class SpaceAlarm {
    private static final Logger LOG = Logs.of(SpaceAlarm.class);

    /** A leader that has inherited at most this part of its quota as unused space counts as having none. */
    private static final int UNUSED_DIVISOR = 16;

    /** A store may grow by this part of its quota while a check waits for compactions. */
    private static final int GROWTH_DIVISOR = 4;

    /** Under writes, one defragmentation may free less than the sizes promise. */
    private static final int DEFRAGMENTATIONS_MAX = 3;

    private final RetriedWork checks = new RetriedWork(LOG, "check the quota against the cluster's current state");
    private final RetriedWork defragmentations = new RetriedWork(LOG, "defragment the store that exceeds its quota");
    private final MemberState state;
    private final Replication replication;
    private final MemberSettings settings;
    private final AsyncDelays delays;
    private final Supplier<CompletableFuture<?>> defragment;
    private final Command<?> activation;
    private volatile BooleanSupplier roomForCopy = () -> true;
    private volatile long ownTerm; // the last term in which this member has led without inherited unused space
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
        int compactionWaits;
        int defragmented;
        boolean waited;
    }

    public SpaceAlarm(
            MemberState state,
            Replication replication,
            MemberSettings settings,
            AsyncDelays delays,
            Supplier<CompletableFuture<?>> defragment) {
        this.state = state;
        this.replication = replication;
        this.settings = settings;
        this.delays = delays;
        this.defragment = defragment;
        activation = new Command.Alarm(new AlarmRequest(AlarmAction.ACTIVATE, settings.memberId(), AlarmType.NOSPACE));
    }

    /** Sets the check of the free disk space, since a defragmentation may copy the data. */
    public void watchDisk(BooleanSupplier hasRoomForCopy) {
        roomForCopy = hasRoomForCopy;
    }

    /** Called when a snapshot has replaced the rows, whose space the store may still hold. */
    public void snapshotInstalled() {
        installed = true;
    }

    private boolean mayHoldUnusedSpace() {
        return installed || state.store().compactRevision() > 0;
    }

    /** Returns whether this member leads, and has had room and little unused space in this term. Also polled. */
    public boolean checkOwnTerm() {
        long term = replication.leaders().primaryTerm();
        long margin = Math.min(settings.requestBytesMax(), state.quota().limitBytes() / 2);
        if (term != 0 && term != ownTerm && (!mayHoldUnusedSpace() || (!exceeds(margin) && hasLittleUnusedSpace()))) {
            ownTerm = term;
        }
        return term != 0 && term == ownTerm;
    }

    private boolean hasLittleUnusedSpace() {
        long little = state.quota().limitBytes() / UNUSED_DIVISOR;
        return !exceeds(state.quota().limitBytes() - little)
                || (isCompacted()
                        && state.engine().sizeOnDisk() - state.engine().sizeInUse() <= little);
    }

    /** Returns whether the compacted rows no longer count as used. Starts the flush that this takes. */
    private synchronized boolean isCompacted() {
        long compaction = state.store().compactRevision();
        if (!state.compactor().whenDone().isDone()) {
            return false;
        } else if (compaction > flushCompaction && flush.isDone()) {
            flushCompaction = compaction;
            flush = replication.reads().runMaintenance(() -> {
                state.engine().flush();
                return true;
            });
        }
        return compaction <= flushCompaction && flush.isDone();
    }

    private boolean exceeds(long costBytes) {
        long limit = state.quota().limitBytes();
        return limit >= 0 && state.engine().sizeOnDisk() + costBytes >= limit;
    }

    /** Called when an entry exceeds the quota. Returns the activation of the alarm, or null if that has to wait. */
    public @Nullable CompletableFuture<?> exceededByEntry() {
        if (checkOwnTerm()) {
            return raiseAsLeader();
        }
        var unused = check(0);
        return null;
    }

    /** Raises the alarm if the store has no room for a write. Returns whether it is full, however long that takes. */
    public CompletableFuture<Boolean> raiseIfFull(long costBytes) {
        return checkOwnTerm() ? raiseAsLeader() : check(costBytes);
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

    private CompletableFuture<Boolean> raiseAsLeader() {
        return state.alarms().isActive(AlarmType.NOSPACE)
                ? CompletableFuture.completedFuture(true)
                : replication.proposals().proposeInTerm(activation, ownTerm).handle((raised, failure) -> true);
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
        } else if (!exceeds(check.costBytes)) {
            return CompletableFuture.completedFuture(check.full.complete(false));
        }
        if (!isCompacted()) {
            return awaitCompaction(check);
        }
        long used = state.engine().sizeInUse();
        if (!mayHoldUnusedSpace() || used + check.costBytes >= state.quota().limitBytes()) {
            return raise(check);
        } else if (!roomForCopy.getAsBoolean()) {
            warn(
                    "raising NOSPACE although the data fits the quota, because the disk has no room to defragment",
                    "free disk space or enlarge the volume, then defragment this member and disarm the alarm");
            return raise(check);
        } else if (check.defragmented == DEFRAGMENTATIONS_MAX) {
            warn(
                    "raising NOSPACE although the data fits the quota, because defragmenting has not helped",
                    "defragment this member again, or raise quota-backend-bytes; then disarm the alarm");
            return raise(check);
        } else if (!check.waited) {
            check.waited = true;
            return delays.afterMillis(settings.electionMillis() / 2); // for the alarm of a leader that is as full
        }
        check.defragmented++;
        LOG.atInfo()
                .addKeyValue("size-bytes", state.engine().sizeOnDisk())
                .addKeyValue("size-in-use-bytes", used)
                .log("defragmenting the store, because only its unused space exceeds the quota");
        return defragment.get().whenComplete((done, failure) -> defragmentations.report(failure));
    }

    private CompletableFuture<?> awaitCompaction(Check check) {
        long size = state.engine().sizeOnDisk();
        check.leastBytes = Math.min(check.leastBytes, size);
        if (size - check.leastBytes > state.quota().limitBytes() / GROWTH_DIVISOR) {
            warn(
                    "raising NOSPACE, because the store keeps growing beyond its quota during a compaction",
                    "defragment after the compaction, or raise quota-backend-bytes; then disarm the alarm");
            return raise(check);
        } else if (++check.compactionWaits == settings.requestTimeoutMillis() / settings.heartbeatMillis()) {
            warn(
                    "the store exceeds its quota, and writes through this member wait for a compaction",
                    "use other members meanwhile, or raise quota-backend-bytes or compaction-batch-limit");
        }
        return delays.afterMillis(settings.heartbeatMillis());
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
