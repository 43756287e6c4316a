/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import java.time.Duration;
import java.util.Optional;

/**
 * Limits the requests of each user across all instances. A user's first request starts a window, and the counter
 * expires at its end. Each admitted request costs a write, so this suits logins or exports rather than all traffic.
 */
public record RateLimiter(Quorate counters, int limit, Duration window) {
    /** Returns whether the request is admitted. Throws if the store is unavailable. */
    boolean tryAcquire(String user) {
        if (count(counters.get(user)) >= limit) {
            return false; // a flood of rejected requests causes no writes
        }
        // A plain update would make the key permanent, and block the user forever.
        Entry counted = counters.updateKeepingTtl(user, window, now -> String.valueOf(count(now) + 1));
        return Long.parseLong(counted.text()) <= limit;
    }

    private static long count(Optional<Entry> counter) {
        return counter.map(entry -> Long.parseLong(entry.text())).orElse(0L);
    }

    public static void main(String[] args) {
        try (Quorate store = Quorate.open("mem:")) {
            RateLimiter logins = new RateLimiter(store.namespace("logins/"), 2, Duration.ofMinutes(10));
            for (String user : new String[] {"ada", "ada", "ada", "bob"}) {
                System.out.println(user + (logins.tryAcquire(user) ? " is admitted" : " is rejected"));
            }
        }
    }
}
