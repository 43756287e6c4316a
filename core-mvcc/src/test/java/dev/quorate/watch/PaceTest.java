/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.platform.Metrics;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the watchers of one key as a transport does, with a simulated clock. */
class PaceTest {
    private static final long MILLISECOND = 1_000_000;

    private final FakeHistory history = new FakeHistory();
    private final WatchHub hub = new WatchHub(
            history,
            ResponseHeader::ofRevision,
            WatchSettings.of(1 << 20, Long.MAX_VALUE / 2),
            new MemoryBudget(1L << 32),
            Metrics.NONE,
            () -> {},
            cause -> {
                throw new AssertionError(cause);
            });
    private final HubStream stream = hub.open(() -> {});
    private long nowNanos = Long.MAX_VALUE - 100 * MILLISECOND; // a monotonic clock may overflow
    private long longestPauseNanos;
    private int responses;
    private int events;

    private void watch(int watchers) {
        for (int i = 0; i < watchers; i++) {
            stream.create(WatchCreateRequest.of(KeyRange.single(Bytes.utf8("a"))));
            stream.poll();
        }
    }

    private void run(int steps, long stepMillis, int revisionsPerStep, String value) {
        longestPauseNanos = 0;
        responses = 0;
        for (int step = 0; step < steps; step++) {
            nowNanos += stepMillis * MILLISECOND;
            for (int i = 0; i < revisionsPerStep; i++) {
                hub.onCommitted(List.of(history.put("a", value)));
            }
            while (poll()) {
                responses++;
            }
        }
    }

    private boolean poll() {
        long pauseNanos = stream.pauseNanos(nowNanos);
        longestPauseNanos = Math.max(longestPauseNanos, pauseNanos);
        WatchResponse response = pauseNanos > 0 ? null : stream.poll();
        events += response == null ? 0 : response.events().size();
        return response != null;
    }

    @Test
    void streamThatKeepsUpNeverPauses() {
        watch(100);
        run(1000, 1, 1, "v");
        assertThat(longestPauseNanos).isZero();
        assertThat(responses).isEqualTo(100_000);
    }

    @Test
    void burstCausesNoPause() {
        watch(100);
        run(20, 1, 3, "v");
        assertThat(longestPauseNanos).isZero();
        assertThat(events).isEqualTo(6000);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 500})
    void streamThatStaysBehindPausesBrieflyUntilWritesSlowDown(int watchers) {
        watch(watchers);
        run(500, 2, 2, "v");
        assertThat(longestPauseNanos).isBetween(MILLISECOND, 50 * MILLISECOND);
        assertThat(responses).as("20 rounds on credit, and 20 per second").isLessThanOrEqualTo(42 * watchers);
        run(10, 20, 1, "v");
        run(10, 20, 1, "v");
        assertThat(longestPauseNanos).isZero();
        assertThat(responses).isEqualTo(10 * watchers);
        assertThat(events).isEqualTo(1020 * watchers);
    }

    @Test
    void pausesAreShorterAtALowerRateOfWrites() {
        watch(100);
        run(200, 10, 2, "v");
        assertThat(longestPauseNanos).isBetween(MILLISECOND, 25 * MILLISECOND);
    }

    @Test
    void doesNotPauseWhileQueueIsShortOfRoom() {
        watch(100);
        run(100, 1, 2, "v");
        assertThat(longestPauseNanos).isPositive();
        run(60, 0, 5, "v".repeat(10_000));
        assertThat(stream.parked).isEmpty();
    }
}
