/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.logging;

import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.slf4j.event.Level;

/** Keeps work that is retried from logging the same warning at each attempt. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class Repeats {
    private static final long QUIET_MILLIS = TimeUnit.MINUTES.toMillis(1);
    private static final int COUNT_MAX = 64;

    private final Map<String, Long> seenMillis = new HashMap<>();

    public Repeats() {}

    /** Returns WARN for a failure that has not occurred within the last minute, and DEBUG for a repeated one. */
    public synchronized Level levelOf(String failure) {
        long nowMillis = InstantSource.system().millis();
        seenMillis.values().removeIf(millis -> Math.abs(nowMillis - millis) > QUIET_MILLIS);
        boolean fits = seenMillis.size() < COUNT_MAX || seenMillis.containsKey(failure);
        return fits && seenMillis.put(failure, nowMillis) != null ? Level.DEBUG : Level.WARN;
    }
}
