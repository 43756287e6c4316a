/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import dev.quorate.Quorate;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The long run of {@link Cancellations}. The contract has a short one for each kind of store. */
@Tag("slow")
@Timeout(300)
class CancellationsTest {
    @Test
    void tenThousandLeaveNoKeyAndReleaseNoneDuringItsWork() {
        try (Quorate store = Quorate.builder("mem:").ttl(Duration.ofMinutes(10)).open()) {
            Cancellations.check(store, 10_000);
        }
    }
}
