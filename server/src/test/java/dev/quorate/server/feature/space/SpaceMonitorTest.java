/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import static dev.quorate.member.app.TestMember.learner;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.alarm.Quota;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.member.app.LogReplay;
import dev.quorate.member.app.TestMember;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.feature.Actions;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A member whose disk or quota is full while it lacks an entry of its leader. */
class SpaceMonitorTest {
    private static final long RESERVE_BYTES = 1 << 20;
    private static final List<Bytes> MISSED =
            List.of(Commands.encode(CommandHeader.of(1), new Command.Put(PutRequest.of(Bytes.utf8("k"), Bytes.EMPTY))));

    private long freeBytes;
    private Executor thread = Runnable::run;

    private SpaceMonitor monitorOf(TestMember test) {
        test.connect(2).log.lead(2);
        TestMember.get(test.member.state().compactor().whenDone());
        Environment environment = LogReplay.environment(
                new SystemClock(), new ScheduledThreadPoolExecutor(0, task -> new Thread(task, "unused")));
        Volume volume = new Volume(RESERVE_BYTES, () -> freeBytes);
        return new SpaceMonitor(test.member, volume, new Actions(Metrics.NONE, null), environment, thread);
    }

    @Test
    void aVoterRaisesTheAlarmOnlyIfItsDiskIsFullWhenItHasCaughtUp() {
        try (TestMember test = new TestMember(voter(1), voter(2))) {
            SpaceMonitor monitor = monitorOf(test);
            Runnable catchUp = test.log.miss(MISSED);
            monitor.tick(true, false);
            freeBytes = 2 * RESERVE_BYTES;
            catchUp.run();
            assertThat(monitor.hasAlarm()).isFalse();

            freeBytes = 0;
            monitor.tick(true, false);
            assertThat(monitor.hasAlarm()).isTrue();
        }
    }

    @Test
    void checksTheQuotaForWritesThatWereAppliedBeforeItHadCaughtUp() {
        freeBytes = Integer.MAX_VALUE;
        try (TestMember test = new TestMember(voter(1), voter(2))) {
            SpaceMonitor monitor = monitorOf(test);
            test.unusedBytes = Quota.DEFAULT_BYTES;
            monitor.tick(false, true);
            assertThat(monitor.hasAlarm()).isFalse();

            monitor.tick(true, false);

            Conditions.await("the alarm", monitor::hasAlarm);
        }
    }

    @Test
    void checksTheQuotaWhenTheEngineCountsAWriteLate() {
        freeBytes = Integer.MAX_VALUE;
        try (TestMember test = new TestMember(voter(1), voter(2))) {
            SpaceMonitor monitor = monitorOf(test);
            monitor.tick(true, true);
            test.unusedBytes = Quota.DEFAULT_BYTES;

            monitor.tick(true, false);

            Conditions.await("the alarm", monitor::hasAlarm);
        }
    }

    @Test
    void checksTheQuotaAgainForWritesThatWereAppliedDuringACheck() {
        Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
        thread = tasks::add;
        freeBytes = Integer.MAX_VALUE;
        try (TestMember test = new TestMember(voter(1), voter(2))) {
            SpaceMonitor monitor = monitorOf(test);
            Runnable catchUp = test.log.miss(MISSED);
            test.unusedBytes = Quota.DEFAULT_BYTES;
            monitor.tick(true, true);
            test.unusedBytes = 0;
            catchUp.run();
            Conditions.await("the result of the first check", () -> !tasks.isEmpty());
            test.unusedBytes = Quota.DEFAULT_BYTES;
            monitor.tick(true, true);
            tasks.remove().run();
            assertThat(monitor.hasAlarm()).isFalse();

            monitor.tick(true, false);

            Conditions.await("the alarm", monitor::hasAlarm);
        }
    }

    @Test
    void anIdleLeaderRaisesNoAlarmDuringADefragmentationOrAfterADisarm() {
        Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
        thread = tasks::add;
        freeBytes = Integer.MAX_VALUE;
        try (TestMember test = new TestMember(voter(1), voter(2))) {
            SpaceMonitor monitor = monitorOf(test);
            test.log.lead(1);
            monitor.tick(true, true);
            test.unusedBytes = Quota.DEFAULT_BYTES;
            test.duringDefragmentation = () -> monitor.tick(true, false);
            monitor.defragment();
            Conditions.await("the end of the defragmentation and of the check", () -> tasks.size() == 2);
            assertThat(monitor.hasAlarm()).isFalse();

            tasks.remove().run();
            tasks.remove().run();
            test.unusedBytes = Quota.DEFAULT_BYTES;
            monitor.tick(true, false);
            assertThat(monitor.hasAlarm()).isTrue();

            tasks.remove().run();
            monitor.tick(true, false);
            TestMember.get(test.services()
                    .maintenance()
                    .alarm(new AlarmRequest(AlarmAction.DEACTIVATE, 1, AlarmType.NOSPACE)));
            monitor.tick(true, false);
            assertThat(monitor.hasAlarm()).isFalse();
        }
    }

    @Test
    void anIdleLeaderRaisesNoAlarmForThePendingDeletionsOfACompaction() {
        Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
        thread = tasks::add;
        freeBytes = Integer.MAX_VALUE;
        try (TestMember test = new TestMember(voter(1), voter(2))) {
            SpaceMonitor monitor = monitorOf(test);
            test.log.lead(1);
            TestMember.get(test.services().kv().put(PutRequest.of(Bytes.utf8("k"), Bytes.EMPTY)));
            monitor.tick(true, true);
            TestMember.get(test.services().kv().compact(new CompactionRequest(2, true)));
            TestMember.get(test.member.state().compactor().whenDone());
            test.unflushedBytes = Quota.DEFAULT_BYTES;
            monitor.tick(true, false);
            Conditions.await("the result of the check", () -> !tasks.isEmpty());
            assertThat(monitor.hasAlarm()).isFalse();
        }
    }

    @Test
    void aFullDiskRaisesTheAlarmWhileACheckOfTheQuotaIsOpen() {
        Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
        thread = tasks::add;
        freeBytes = Integer.MAX_VALUE;
        try (TestMember test = new TestMember(voter(1), voter(2))) {
            SpaceMonitor monitor = monitorOf(test);
            Runnable catchUp = test.log.miss(MISSED);
            test.unusedBytes = Quota.DEFAULT_BYTES;
            monitor.tick(true, true);

            test.unusedBytes = 0;
            freeBytes = 0;
            monitor.tick(true, true);
            catchUp.run();
            Conditions.await("both checks", () -> tasks.size() == 2);
            List.copyOf(tasks).forEach(Runnable::run);

            assertThat(monitor.hasAlarm()).isTrue();
        }
    }

    @Test
    void aDefragmentationThatThePoolRejectsDoesNotCountAsRunning() {
        freeBytes = Integer.MAX_VALUE;
        try (TestMember test = new TestMember(voter(1), voter(2))) {
            SpaceMonitor monitor = monitorOf(test);
            test.unusedBytes = Quota.DEFAULT_BYTES;
            test.poolsFull = true;

            monitor.defragment();

            assertThat(monitor.usage().work()).isEqualTo(SpaceUsage.Work.BACKING_OFF);
        }
    }

    @Test
    void aLearnerStopsOnlyWhenItHasCaughtUp() {
        try (TestMember test = new TestMember(voter(2), learner(1))) {
            SpaceMonitor monitor = monitorOf(test);
            Runnable catchUp = test.log.miss(MISSED);
            monitor.checkLearner(0);
            monitor.checkLearner(TimeUnit.SECONDS.toNanos(11));

            catchUp.run();

            assertThatThrownBy(() -> monitor.checkLearner(TimeUnit.SECONDS.toNanos(12)))
                    .rootCause()
                    .hasMessageContaining("has run out of space");
        }
    }
}
