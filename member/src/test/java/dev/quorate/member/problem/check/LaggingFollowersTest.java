/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.problem.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.member.problem.check.LaggingFollowers.Follower;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LaggingFollowersTest {
    private long seconds;
    private boolean timed;
    private Follower follower = new Follower(2, "m2", "receives", 0, 0, false);
    private final LaggingFollowers lag = new LaggingFollowers(() -> List.of(follower), new Clock() {
        @Override
        public long monotonicNanos() {
            return TimeUnit.SECONDS.toNanos(seconds);
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    });

    private Stream<String> afterTenSeconds(long commitIndex, long matchIndex) {
        seconds += 10;
        follower = new Follower(2, "m2", "receives", commitIndex, matchIndex, timed);
        return lag.problems().stream().map(Problem::cause);
    }

    @Test
    void givesBothRatesAndTheTimeLeft() {
        assertThat(afterTenSeconds(90_000, 0)).containsExactly("m2 is 90000 entries behind the leader");
        assertThat(afterTenSeconds(100_000, 50_000))
                .as("a snapshot has arrived")
                .containsExactly("m2 is 50000 entries behind the leader");
        assertThat(afterTenSeconds(110_000, 55_000))
                .singleElement()
                .asString()
                .endsWith("It receives 500 entries per second, and 1000 are written, so it cannot catch up");
        assertThat(afterTenSeconds(120_000, 90_000))
                .singleElement()
                .asString()
                .endsWith("It receives 3500 entries per second, and 1000 are written, so it needs about 12 s more");
        assertThat(afterTenSeconds(130_000, 129_000)).isEmpty();
    }

    @Test
    void reportsAConnectedVoterAsLongAsItLacksTheCommitsOfTenSecondsAgo() {
        assertThat(afterTenSeconds(10, 5)).isEmpty();
        assertThat(afterTenSeconds(10, 5))
                .as("a learner, or a member that is down")
                .isEmpty();
        timed = true;
        assertThat(afterTenSeconds(100, 5)).isEmpty();
        assertThat(afterTenSeconds(200, 100)).as("it keeps up").isEmpty();
        assertThat(afterTenSeconds(300, 150))
                .containsExactly("m2 is 150 entries behind the leader, which is more than 10 s");
        assertThat(afterTenSeconds(400, 250)).hasSize(1);
        assertThat(afterTenSeconds(410, 400)).isEmpty();
    }
}
