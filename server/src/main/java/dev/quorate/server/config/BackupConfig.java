/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Scheduled backups of the cluster. Only the leader writes them, so all members should have the same settings.
 * Immutable.
 *
 * @param folder directory of the backups; empty for no backups
 * @param interval time between two backups of the cluster
 * @param retention number of backups to keep in the directory
 */
@API(status = API.Status.EXPERIMENTAL)
public record BackupConfig(Optional<Path> folder, Duration interval, int retention) {
    /** No backups; every six hours if a directory is set. */
    public static final BackupConfig DEFAULTS = new BackupConfig(Optional.empty(), Duration.ofHours(6), 14);

    /**
     * Returns a copy with another value of {@link #folder}.
     *
     * @param value directory of the backups; empty for no backups
     */
    public BackupConfig withFolder(Optional<Path> value) {
        return new BackupConfig(value, interval, retention);
    }

    /**
     * Returns a copy with another value of {@link #interval}.
     *
     * @param value time between two backups of the cluster
     */
    public BackupConfig withInterval(Duration value) {
        return new BackupConfig(folder, value, retention);
    }

    /**
     * Returns a copy with another value of {@link #retention}.
     *
     * @param value number of backups to keep in the directory
     */
    public BackupConfig withRetention(int value) {
        return new BackupConfig(folder, interval, value);
    }
}
