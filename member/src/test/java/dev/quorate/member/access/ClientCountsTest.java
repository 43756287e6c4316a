/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.access;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClientCountsTest {
    private long seconds;
    private final ClientCounts counts = new ClientCounts(
            new Clock() {
                @Override
                public long monotonicNanos() {
                    return TimeUnit.SECONDS.toNanos(seconds);
                }

                @Override
                public long wallMillis() {
                    return 0;
                }
            },
            caller -> "");

    private void reject(String token, String host, EtcdError error, String key) {
        counts.rejected(Caller.client(token, "", host + ":1"), error.text(), Bytes.utf8(key));
    }

    @Test
    void ignoresTokensThatExpireOnceButNotOneThatIsUsedAgainAndAgain() {
        for (; seconds < 100; seconds++) {
            for (int call = 0; call < 20; call++) {
                reject("token" + seconds, "a", EtcdError.INVALID_AUTH_TOKEN, "k");
            }
            reject("", "a", EtcdError.PERMISSION_DENIED, "health");
            assertThat(counts.problems()).isEmpty();
        }
        for (; seconds < 110; seconds++) {
            reject("stale", "b", EtcdError.INVALID_AUTH_TOKEN, "k");
        }
        assertThat(counts.problems()).extracting(Problem::details).containsExactly("10 from b (last: key \"k\")");
        seconds += 120;
        assertThat(counts.problems()).isEmpty();
    }

    @Test
    void keepsTheBusiestOfManyClientsInBoundedMemory() {
        for (int i = 0; i < 500; i++) {
            reject("", "host" + i, EtcdError.TOO_MANY_OPS, "k".repeat(1000));
            reject("", "busy", EtcdError.TOO_MANY_OPS, "\n");
        }
        assertThat(counts.problems()).singleElement().satisfies(problem -> {
            assertThat(problem.cause()).contains((500 + ClientCounts.SOURCES_MAX - 1) + " transactions");
            assertThat(problem.details())
                    .startsWith("500 from busy (last: key \"\\n\")")
                    .hasSizeLessThan(600);
        });
    }
}
