/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import static dev.quorate.member.app.TestMember.fails;
import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.member.app.TestMember;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.member.service.ServiceSet;
import dev.quorate.server.config.Flags;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A member whose store has unused space. */
class SpaceAlarmTest {
    private static final long QUOTA_BYTES = 16 << 20;

    /** A compaction of more than ten rows does not end. */
    private final TestMember test = new TestMember(
            config -> config.with(Flags.QUOTA_BACKEND_BYTES, QUOTA_BYTES)
                    .with(Flags.COMPACTION_BATCH_LIMIT, 10)
                    .with(Flags.COMPACTION_SLEEP_INTERVAL, Duration.ofHours(1)),
            voter(1),
            voter(2));

    private final SpaceAlarm alarm = test.member.spaceAlarm();

    @AfterEach
    void close() {
        test.close();
    }

    private void compact(int rows, boolean toTheEnd) {
        test.connect(2).log.lead(2);
        for (int i = 0; i < rows; i++) {
            get(test.services().kv().put(PutRequest.of(Bytes.utf8("k"), Bytes.EMPTY)));
        }
        get(test.services().kv().compact(new CompactionRequest(rows, toTheEnd)));
    }

    @Test
    void aLeaderThatInheritedUnusedSpaceDefragmentsInsteadOfRaisingTheAlarm() {
        compact(2, true);
        test.unusedBytes = QUOTA_BYTES * 3 / 4;
        test.log.lead(1);
        alarm.tick();

        assertThat(get(alarm.raiseIfFull(QUOTA_BYTES / 3))).isFalse();

        assertThat(test.unusedBytes).isZero();
    }

    private CompletableFuture<?> put() {
        Bytes newKey = Bytes.utf8("k" + test.member.state().store().revision());
        return test.services().kv().put(PutRequest.of(newKey, Bytes.EMPTY));
    }

    private void leadWithRoom() {
        test.connect(2).log.lead(1);
        get(put());
        get(test.member.state().compactor().whenDone());
        alarm.tick();
    }

    @Test
    void aLeaderAdmitsAWriteOnceItHasFreedTheSpaceThatACompactionTook() {
        leadWithRoom();
        get(test.services().kv().compact(new CompactionRequest(2, true)));
        test.unflushedBytes = QUOTA_BYTES;
        test.unusedBytes = QUOTA_BYTES;
        test.member.state().quota().discardSample();

        get(put());

        assertThat(test.unusedBytes + test.unflushedBytes).isZero();
    }

    @Test
    void aFlushThatAFullPoolHasRejectedIsRepeated() {
        leadWithRoom();
        get(test.services().kv().compact(new CompactionRequest(2, true)));
        test.unflushedBytes = QUOTA_BYTES;
        test.poolsFull = true;
        CompletableFuture<Boolean> full = alarm.raiseIfFull(1);
        test.poolsFull = false;

        assertThat(get(full)).isFalse();
    }

    @Test
    void aLeaderAdmitsAWriteOnceADefragmentationHasReleasedItsCopy() {
        leadWithRoom();
        CompletableFuture<CompletableFuture<Boolean>> full = new CompletableFuture<>();
        test.duringDefragmentation = () -> {
            test.unusedBytes = QUOTA_BYTES;
            full.complete(alarm.raiseIfFull(1));
        };

        get(test.member.maintenance().defragment());

        assertThat(get(get(full))).isFalse();
    }

    @Test
    void aLeaderThatWritesHaveFilledDoesNotDefragmentForLittleSpace() {
        compact(2, true);
        leadWithRoom();
        test.unusedBytes = QUOTA_BYTES / 32;

        assertThat(get(alarm.raiseIfFull(QUOTA_BYTES - test.unusedBytes))).isTrue();
        assertThat(test.unusedBytes).isPositive();
    }

    @Test
    void defragmentsThreeTimesForEachCompaction() {
        leadWithRoom();
        for (long revision = 2; revision <= 3; revision++) {
            get(put());
            get(test.services().kv().compact(new CompactionRequest(revision, true)));
            for (int i = 0; i < 3; i++) {
                test.unusedBytes = QUOTA_BYTES;
                assertThat(get(alarm.raiseIfFull(0))).isFalse();
            }
        }
        test.unusedBytes = QUOTA_BYTES;

        assertThat(get(alarm.raiseIfFull(0))).isTrue();
    }

    @Test
    void raisesTheAlarmIfTheStoreKeepsGrowingDuringACompaction() {
        compact(50, false);
        test.unusedBytes = QUOTA_BYTES;
        CompletableFuture<Boolean> full = alarm.raiseIfFull(0);
        AsyncDelays delays = ((ServiceSet) test.services()).delays;

        AtomicLong unused = new AtomicLong(QUOTA_BYTES);
        get(delays.until(() -> {
            test.unusedBytes = unused.addAndGet(QUOTA_BYTES / 8);
            assertThat(alarm.exceededByEntry(QUOTA_BYTES / 8)).isNull();
            return full.isDone();
        }));

        assertThat(full).isCompletedWithValue(true);
        assertThat(test.member.state().compactor().whenDone()).isNotDone();
    }

    private Runnable openSnapshot() {
        test.unusedBytes = QUOTA_BYTES;
        test.pinnedBytes = QUOTA_BYTES;
        return test.member.state().openSnapshots().add("a follower");
    }

    private void await(BooleanSupplier condition) {
        get(((ServiceSet) test.services()).delays.until(condition));
    }

    /** Each step of a check asks for the disk space once. */
    private void awaitSteps(int count) {
        AtomicLong steps = new AtomicLong();
        alarm.watchDisk(() -> steps.incrementAndGet() > 0);
        await(() -> steps.get() > count);
    }

    private boolean hasAlarm() {
        return test.member.state().alarms().isActive(AlarmType.NOSPACE);
    }

    @Test
    void waitsForASnapshotAfterOneDefragmentation() {
        leadWithRoom();
        AtomicLong defragmentations = new AtomicLong();
        test.duringDefragmentation = defragmentations::incrementAndGet;
        Runnable close = openSnapshot();
        CompletableFuture<Boolean> full = alarm.raiseIfFull(1);
        awaitSteps(5);
        assertThat(full).isNotDone();

        test.pinnedBytes = 0;
        close.run();

        assertThat(get(full)).isFalse();
        assertThat(defragmentations).hasValue(2);
    }

    @Test
    void doesNotWaitForASnapshotThatHoldsNoSpace() {
        leadWithRoom();
        openSnapshot();
        test.pinnedBytes = 0;

        assertThat(get(alarm.raiseIfFull(1))).isFalse();
    }

    @Test
    void overlappingSnapshotsRaiseTheAlarmUntilTheLastOneCloses() {
        leadWithRoom();
        Runnable closeFirst = openSnapshot();
        CompletableFuture<Boolean> full = alarm.raiseIfFull(1);
        awaitSteps(2);
        test.pass(200);
        Runnable closeSecond = openSnapshot();
        closeFirst.run();
        awaitSteps(2);
        assertThat(full).isNotDone();

        test.pass(100);
        assertThat(get(full)).isTrue();
        awaitSteps(1);
        test.pass(1000);
        awaitSteps(2);
        fails(put(), EtcdError.NO_SPACE);

        test.pinnedBytes = 0;
        closeSecond.run();
        await(() -> !hasAlarm());
        get(put());
    }

    @Test
    void growthDuringASnapshotRaisesTheAlarmUntilItCloses() {
        compact(2, true);
        Runnable close = openSnapshot();
        CompletableFuture<Boolean> full = alarm.raiseIfFull(0);
        awaitSteps(4);

        test.unusedBytes = QUOTA_BYTES * 3 / 2;
        assertThat(alarm.exceededByEntry(1)).isNull();
        assertThat(get(full)).isTrue();
        assertThat(get(alarm.raiseIfFull(1))).isTrue();

        test.pinnedBytes = 0;
        close.run();
        await(() -> !hasAlarm());
        assertThat(test.unusedBytes).isZero();
    }

    @Test
    void raisesTheAlarmForAStoreThatWasNeverCompacted() {
        test.connect(2).log.lead(2);

        assertThat(get(alarm.raiseIfFull(QUOTA_BYTES))).isTrue();
    }

    @Test
    void doesNotDefragmentWithoutRoomForACopy() {
        compact(2, true);
        test.unusedBytes = QUOTA_BYTES;
        alarm.watchDisk(() -> false);

        assertThat(get(alarm.raiseIfFull(0))).isTrue();
        assertThat(test.unusedBytes).isEqualTo(QUOTA_BYTES);
    }

    @Test
    void forgetsAWriteThatHasTimedOutWithoutALeader() {
        ScheduledThreadPoolExecutor hasty = new ScheduledThreadPoolExecutor(1) {
            @Override
            public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
                return super.schedule(task, 0, unit);
            }
        };
        try {
            AsyncDelays delays = new AsyncDelays(hasty);
            SpaceAlarm waiting = new SpaceAlarm(
                    test.member.state(),
                    ((ServiceSet) test.services()).replication,
                    test.member.settings(),
                    delays,
                    new SystemClock(),
                    CompletableFuture::new,
                    () -> false);
            for (int i = 0; i < 20; i++) {
                fails(waiting.rejectsWrite(1), EtcdError.TIMEOUT);
            }
            get(delays.afterMillis(0));

            assertThat(waiting.raiseIfFull(1).getNumberOfDependents()).isLessThan(10);
        } finally {
            hasty.shutdownNow();
        }
    }
}
