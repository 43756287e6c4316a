/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.Quorate;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RateLimiterTest {
    @Test
    void admitsExactlyTheLimitOfConcurrentRequests() {
        try (Quorate store = Quorate.open("mem:")) {
            RateLimiter limiter = new RateLimiter(store, 50, Duration.ofHours(1));
            assertEquals(50, IntStream.range(0, 200).parallel().filter(i -> limiter.tryAcquire("ada")).count());
        }
    }

    @Test
    void admitsAUserAgainAfterTheWindow() throws InterruptedException {
        try (Quorate store = Quorate.open("mem:")) {
            RateLimiter limiter = new RateLimiter(store, 2, Duration.ofSeconds(2));
            assertTrue(limiter.tryAcquire("ada"));
            assertTrue(limiter.tryAcquire("ada"));
            while (!limiter.tryAcquire("ada")) {
                Thread.sleep(50);
            }
            assertEquals("1", store.get("ada").orElseThrow().text());
        }
    }
}
