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
import java.util.function.LongSupplier;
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
    private volatile LongSupplier freeBytes = () -> Long.MAX_VALUE;
    private volatile long ownTerm; // the last term in which this member has led without an inherited excess
    private volatile boolean installed;
    private @Nullable Check running; // guarded by this
    private @Nullable Check next; // guarded by this; the running check may have measured before a caller's write

    /** One decision. Its steps run one after the other. */
    private static final class Check {
        final CompletableFuture<Boolean> full = new CompletableFuture<>();
        long costBytes;
        long flushedCompaction; // a revision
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

    /** Sets the source of the free disk space, since a defragmentation may copy the data. */
    public void watchDisk(LongSupplier free) {
        freeBytes = free;
    }

    /** Called when a snapshot has replaced the rows, whose space the store may still hold. */
    public void snapshotInstalled() {
        installed = true;
    }

    private boolean mayHoldUnusedSpace() {
        return installed || state.store().compactRevision() > 0;
    }

    /** Returns whether this member leads, and has had room in this term. Also called periodically, to notice that. */
    public boolean checkOwnTerm() {
        long term = replication.leaders().primaryTerm();
        long margin = Math.min(settings.requestBytesMax(), state.quota().limitBytes() / 2);
        if (term != 0 && term != ownTerm && !(mayHoldUnusedSpace() && exceeds(margin))) {
            ownTerm = term;
        }
        return term != 0 && term == ownTerm;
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
        return checkOwnTerm() ? raiseAsLeader() : check(costBytes).copy();
    }

    /** As {@link #raiseIfFull}, but fails after the request timeout. The check goes on. */
    public CompletableFuture<Boolean> rejectsWrite(long costBytes) {
        CompletableFuture<Boolean> full = raiseIfFull(costBytes);
        if (!full.isDone()) {
            var unused = delays.afterMillis(settings.requestTimeoutMillis())
                    .thenRun(() -> full.completeExceptionally(EtcdError.TIMEOUT.exception()));
        }
        return full;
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
                .thenCompose(later -> replication.reads().read(true, () -> step(check), () -> false))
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
        long compaction = state.store().compactRevision();
        if (!state.compactor().whenDone().isDone()) {
            return state.compactor().whenDone();
        } else if (compaction > check.flushedCompaction) {
            check.flushedCompaction = compaction;
            state.engine().flush(); // until then, the removed rows may count as used
            return CompletableFuture.completedFuture(null);
        }
        long used = state.engine().sizeInUse();
        if (!mayHoldUnusedSpace()
                || used + check.costBytes >= state.quota().limitBytes()
                || used + used / 4 > freeBytes.getAsLong()
                || check.defragmented == DEFRAGMENTATIONS_MAX) {
            return replication.proposals().propose(activation).thenRun(() -> check.full.complete(true));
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
