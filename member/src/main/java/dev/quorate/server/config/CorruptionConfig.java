/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.time.Duration;
import org.apiguardian.api.API;

/**
 * Checks that compare the keys of the members. Immutable.
 *
 * @param atStart whether a member compares its keys with those of the other members before it joins them
 * @param interval interval at which the leader hashes the keys of all members; zero for never
 * @param compactionInterval interval at which the leader compares the hashes that members store during compactions;
 *     zero for never
 */
@API(status = API.Status.STABLE)
public record CorruptionConfig(boolean atStart, Duration interval, Duration compactionInterval) {
    /** Defaults of etcd: no checks. */
    public static final CorruptionConfig DEFAULTS = new CorruptionConfig(false, Duration.ZERO, Duration.ZERO);

    /**
     * Returns a copy with another value of {@link #atStart}.
     *
     * @param value whether a member compares its keys with those of the other members before it joins them
     */
    public CorruptionConfig withAtStart(boolean value) {
        return new CorruptionConfig(value, interval, compactionInterval);
    }

    /**
     * Returns a copy with another value of {@link #interval}.
     *
     * @param value interval at which the leader hashes the keys of all members; zero for never
     */
    public CorruptionConfig withInterval(Duration value) {
        return new CorruptionConfig(atStart, value, compactionInterval);
    }

    /**
     * Returns a copy with another value of {@link #compactionInterval}.
     *
     * @param value interval at which the leader compares the hashes that members store during compactions; zero for
     *     never
     */
    public CorruptionConfig withCompactionInterval(Duration value) {
        return new CorruptionConfig(atStart, interval, value);
    }
}
