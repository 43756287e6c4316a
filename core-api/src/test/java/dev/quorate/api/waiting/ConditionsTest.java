/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.waiting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ConditionsTest {
    @Test
    void endsAtAnInterrupt() {
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> Conditions.await("nothing", () -> false)).hasMessageContaining("interrupted");
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void endsAtTheLimit() {
        assertThat(Conditions.holdsWithin(Duration.ofMillis(5), Duration.ofMillis(1), () -> false))
                .isFalse();
    }

    @Test
    void returnsTheFirstAcceptedResult() {
        AtomicInteger attempts = new AtomicInteger();
        int result = Conditions.retry("the second attempt", attempts::incrementAndGet, attempt -> attempt > 1);
        assertThat(result).isEqualTo(2);
    }
}
