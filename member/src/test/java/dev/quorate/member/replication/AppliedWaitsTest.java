/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Requests that wait for an applied index. */
class AppliedWaitsTest {
    private final AppliedWaits waits = new AppliedWaits(4 * AppliedWaits.INTERVAL_MILLIS);
    private final List<String> outcomes = new ArrayList<>();

    private void await(long index) {
        waits.whenApplied(index, new AppliedWaits.Waiter() {
            @Override
            public void applied() {
                outcomes.add(index + " applied");
            }

            @Override
            public void timedOut() {
                outcomes.add(index + " timed out");
            }
        });
    }

    private void pass(int intervals) {
        for (int i = 0; i < intervals; i++) {
            waits.expire();
        }
    }

    @Test
    void completesWhenTheIndexIsApplied() {
        waits.advance(5);
        await(5);
        await(7);
        await(6);
        assertThat(outcomes).containsExactly("5 applied");
        waits.advance(6);
        assertThat(outcomes).containsExactly("5 applied", "6 applied");
        waits.advance(9);
        pass(10);
        assertThat(outcomes).containsExactly("5 applied", "6 applied", "7 applied");
    }

    @Test
    void failsAfterTheRequestTimeout() {
        await(7);
        pass(2);
        await(6);
        pass(2);
        assertThat(outcomes).isEmpty();
        pass(1); // the request may have started just before the first interval ended
        assertThat(outcomes).containsExactly("7 timed out");
        pass(2);
        waits.advance(9);
        assertThat(outcomes).containsExactly("7 timed out", "6 timed out");
    }
}
