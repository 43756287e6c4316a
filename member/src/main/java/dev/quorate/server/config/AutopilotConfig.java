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
 * @param initialUrl a bucket of backups instead of {@code initialSnapshot}, see {@link BackupConfig#url}
 */
@API(status = API.Status.STABLE)
public record AutopilotConfig(
        boolean enabled,
        Duration removeAfter,
        int learnersMax,
        Optional<Path> initialSnapshot,
        Optional<String> initialUrl) {
    /** Off; ten minutes and 16 learners if it is enabled. */
    public static final AutopilotConfig DEFAULTS = new AutopilotConfig(false, Duration.ofMinutes(10), 16);

    /** Creates settings without an initial snapshot. */
    public AutopilotConfig(boolean enabled, Duration removeAfter, int learnersMax) {
        this(enabled, removeAfter, learnersMax, Optional.empty());
    }

    /** Creates settings without a bucket. */
    public AutopilotConfig(boolean enabled, Duration removeAfter, int learnersMax, Optional<Path> initialSnapshot) {
        this(enabled, removeAfter, learnersMax, initialSnapshot, Optional.empty());
    }

    /** Returns whether empty seeds look for a snapshot or for backups. */
    public boolean restores() {
        return initialSnapshot.isPresent() || initialUrl.isPresent();
    }

    /** Returns a copy with another value of {@link #enabled}. */
    public AutopilotConfig withEnabled(boolean value) {
        return new AutopilotConfig(value, removeAfter, learnersMax, initialSnapshot, initialUrl);
    }

    /** Returns a copy with another value of {@link #removeAfter}. */
    public AutopilotConfig withRemoveAfter(Duration value) {
        return new AutopilotConfig(enabled, value, learnersMax, initialSnapshot, initialUrl);
    }

    AutopilotConfig withLearnersMax(int value) {
        return new AutopilotConfig(enabled, removeAfter, value, initialSnapshot, initialUrl);
    }

    /** Returns a copy with another value of {@link #initialSnapshot}. */
    public AutopilotConfig withInitialSnapshot(Optional<Path> value) {
        return new AutopilotConfig(enabled, removeAfter, learnersMax, value, initialUrl);
    }

    /** Returns a copy with another value of {@link #initialUrl}. */
    public AutopilotConfig withInitialUrl(Optional<String> value) {
        return new AutopilotConfig(enabled, removeAfter, learnersMax, initialSnapshot, value);
    }
}
