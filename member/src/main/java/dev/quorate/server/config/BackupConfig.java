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
 * @param retention number of backups to keep in the location
 * @param url bucket of the backups, as {@code s3://BUCKET/PREFIX}, instead of a directory; needs
 *     {@code quorate-backup-s3}
 * @param keyFile file with the {@code age} keys for buckets; the first one encrypts
 * @param logInterval time between two uploads to the log archive; zero for no archive
 */
@API(status = API.Status.STABLE)
public record BackupConfig(
        Optional<Path> folder,
        Duration interval,
        int retention,
        Optional<String> url,
        Optional<Path> keyFile,
        Duration logInterval) {
    /** No backups; every six hours if a directory is set. */
    public static final BackupConfig DEFAULTS = new BackupConfig(Optional.empty(), Duration.ofHours(6), 14);

    /** Creates settings without a bucket and without a log archive. */
    public BackupConfig(Optional<Path> folder, Duration interval, int retention) {
        this(folder, interval, retention, Optional.empty(), Optional.empty(), Duration.ZERO);
    }

    /** Returns whether a location is meant as a URL, and not as a path. */
    @API(status = API.Status.INTERNAL)
    public static boolean isUrl(String location) {
        return location.matches("(?is)[\\s\"'`\\p{Pi}]*(s3:|[a-z][a-z0-9+]+://).*");
    }

    /** Returns whether backups are written. */
    public boolean isEnabled() {
        return folder.isPresent() || url.isPresent();
    }

    /**
     * Returns a copy with another value of {@link #folder}.
     *
     * @param value directory of the backups; empty for no backups
     */
    public BackupConfig withFolder(Optional<Path> value) {
        return new BackupConfig(value, interval, retention, url, keyFile, logInterval);
    }

    /**
     * Returns a copy with another value of {@link #interval}.
     *
     * @param value time between two backups of the cluster
     */
    public BackupConfig withInterval(Duration value) {
        return new BackupConfig(folder, value, retention, url, keyFile, logInterval);
    }

    /**
     * Returns a copy with another value of {@link #retention}.
     *
     * @param value number of backups to keep in the directory
     */
    public BackupConfig withRetention(int value) {
        return new BackupConfig(folder, interval, value, url, keyFile, logInterval);
    }

    /** Returns a copy with another value of {@link #url}. */
    public BackupConfig withUrl(Optional<String> value) {
        return new BackupConfig(folder, interval, retention, value, keyFile, logInterval);
    }

    /** Returns a copy with another value of {@link #keyFile}. */
    public BackupConfig withKeyFile(Optional<Path> value) {
        return new BackupConfig(folder, interval, retention, url, value, logInterval);
    }

    /** Returns a copy with another value of {@link #logInterval}. */
    public BackupConfig withLogInterval(Duration value) {
        return new BackupConfig(folder, interval, retention, url, keyFile, value);
    }
}
