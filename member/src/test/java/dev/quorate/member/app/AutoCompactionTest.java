/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.platform.Clock;
import dev.quorate.mvcc.Gaps;
import dev.quorate.server.config.MemberConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/**
 * Schedule and target revisions of automatic compaction, compared with etcd v3.7.1. The store gets one new revision per
 * minute.
 */
class AutoCompactionTest {
    private final List<String> compactions = new ArrayList<>();
    private long minutes;
    private LongSupplier current = () -> 1 + minutes;
    private Gaps gaps = Gaps.NONE;
    private boolean isLeader = true;
    private CompletableFuture<?> outcome = CompletableFuture.completedFuture(null);

    private final Clock clock = new Clock() {
        @Override
        public long monotonicNanos() {
            return Duration.ofMinutes(minutes).toNanos() - 1_000_000_000L; // a monotonic clock may be negative
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    };

    private AutoCompaction auto(boolean byTime, long amount) {
        return new AutoCompaction(
                new MemberConfig.Retention(byTime, amount),
                () -> current.getAsLong(),
                () -> gaps,
                () -> isLeader,
                revision -> {
                    compactions.add(minutes + ":" + revision);
                    return outcome;
                },
                clock);
    }

    /** Advances the clock and calls tick at the interval of the member's timer. */
    private void pass(AutoCompaction auto, long until) {
        long interval = Duration.ofNanos(auto.intervalNanos()).toMinutes();
        while (minutes + interval <= until) {
            minutes += interval;
            auto.tick();
        }
    }

    @Test
    void periodicModeRetainsOneHourAndCompactsHourly() {
        pass(auto(true, Duration.ofHours(1).toNanos()), 200);
        assertThat(compactions).containsExactly("60:1", "120:55", "180:115");
    }

    @Test
    void periodicModeRetainsOneDayAndCompactsHourlyAfterTheFirstDay() {
        pass(auto(true, Duration.ofDays(1).toNanos()), 24 * 60 + 130);
        assertThat(compactions).containsExactly("1440:1", "1500:55", "1560:115");
    }

    @Test
    void revisionModeChecksEveryFiveMinutes() {
        pass(auto(false, 8), 20);
        assertThat(compactions).containsExactly("10:3", "15:8", "20:13");
    }

    @Test
    void retriesAFailedCompactionAfterATenthOfThePeriod() {
        AutoCompaction auto = auto(true, Duration.ofHours(1).toNanos());
        outcome = CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
        pass(auto, 70);
        outcome = CompletableFuture.completedFuture(null);
        pass(auto, 140);
        assertThat(compactions).containsExactly("60:1", "66:1", "72:7", "132:67");
    }

    @Test
    void treatsAnAlreadyCompactedRevisionAsSuccess() {
        AutoCompaction auto = auto(true, Duration.ofHours(1).toNanos());
        outcome = CompletableFuture.failedFuture(EtcdError.COMPACTED.exception());
        pass(auto, 110);
        assertThat(compactions).containsExactly("60:1");
    }

    @Test
    void compactsOnlyOnTheLeader() {
        AutoCompaction auto = auto(true, Duration.ofHours(1).toNanos());
        isLeader = false;
        pass(auto, 100);
        assertThat(compactions).isEmpty();
        isLeader = true;
        pass(auto, 110);
        assertThat(compactions).containsExactly("102:37");
    }

    @Test
    void startsNoCompactionWhileOneIsRunning() {
        AutoCompaction auto = auto(false, 1);
        CompletableFuture<Object> hangs = new CompletableFuture<>();
        outcome = hangs;
        pass(auto, 15);
        assertThat(compactions).containsExactly("5:5");
        hangs.complete("done");
        pass(auto, 20);
        assertThat(compactions).containsExactly("5:5", "20:20");
    }

    @Test
    void revisionModeDoesNotCountSkippedRevisions() {
        gaps = gaps.with(50, 9000);
        current = () -> 9000 + minutes;
        pass(auto(false, 8), 10);
        assertThat(compactions).containsExactly("5:48", "10:9002");
    }

    @Test
    void periodicModeCompactsAnIdleStoreAtItsLastWrite() {
        gaps = gaps.with(50, 9000).with(9000, 9002);
        current = () -> 9002;
        pass(auto(true, Duration.ofHours(1).toNanos()), 200);
        assertThat(compactions).containsExactly("60:50");
    }
}
