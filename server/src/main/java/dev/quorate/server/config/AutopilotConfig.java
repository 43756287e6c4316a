/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Care of membership and space without an operator. Immutable.
 *
 * @param enabled whether the autopilot runs; the initial members are then the seeds, and only they vote
 * @param removeAfter how long a learner may be silent before it is removed
 * @param learnersMax how many instances that are no seeds the leader admits
 * @param initialSnapshot the snapshot, or the directory of backups, from which empty seeds bootstrap their cluster
 */
@API(status = API.Status.EXPERIMENTAL)
public record AutopilotConfig(boolean enabled, Duration removeAfter, int learnersMax, Optional<Path> initialSnapshot) {
    /** Off; ten minutes and 16 learners if it is enabled. */
    public static final AutopilotConfig DEFAULTS = new AutopilotConfig(false, Duration.ofMinutes(10), 16);

    /** Creates settings without an initial snapshot. */
    public AutopilotConfig(boolean enabled, Duration removeAfter, int learnersMax) {
        this(enabled, removeAfter, learnersMax, Optional.empty());
    }

    /** Returns a copy with another value of {@link #enabled}. */
    public AutopilotConfig withEnabled(boolean value) {
        return new AutopilotConfig(value, removeAfter, learnersMax, initialSnapshot);
    }

    /** Returns a copy with another value of {@link #removeAfter}. */
    public AutopilotConfig withRemoveAfter(Duration value) {
        return new AutopilotConfig(enabled, value, learnersMax, initialSnapshot);
    }

    AutopilotConfig withLearnersMax(int value) {
        return new AutopilotConfig(enabled, removeAfter, value, initialSnapshot);
    }

    /** Returns a copy with another value of {@link #initialSnapshot}. */
    public AutopilotConfig withInitialSnapshot(Optional<Path> value) {
        return new AutopilotConfig(enabled, removeAfter, learnersMax, value);
    }
}
