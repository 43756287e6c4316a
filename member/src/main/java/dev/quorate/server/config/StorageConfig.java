/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.storage.CommitSettings;
import java.nio.file.Path;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Where and how a member stores its data. Immutable.
 *
 * @param engine name of the storage engine: {@code rocksdb}, {@code bbolt}, {@code h2} or {@code memory}, if its module
 *     is on the class path
 * @param dataDir data directory; not used by an engine that keeps its data in memory
 * @param walDir directory of the Raft log, if it is not inside the data directory
 * @param walsMax WAL files to retain; 0 for all
 * @param snapshotsMax snapshot files to retain; 0 for all
 * @param unsafeNoSync whether the Raft log and the store are written without fsync; a crash of the machine then loses
 *     data
 * @param commits when the engine {@code bbolt} commits; other engines have their own schedule
 */
@API(status = API.Status.STABLE)
public record StorageConfig(
        String engine,
        Path dataDir,
        Optional<Path> walDir,
        int walsMax,
        int snapshotsMax,
        boolean unsafeNoSync,
        CommitSettings commits) {
    /** Defaults of etcd. */
    public static final StorageConfig DEFAULTS = new StorageConfig(
            "rocksdb", Path.of("default.etcd"), Optional.empty(), 5, 5, false, CommitSettings.DEFAULTS);

    /**
     * Returns a copy with another value of {@link #engine}.
     *
     * @param value name of the storage engine: {@code rocksdb}, {@code bbolt}, {@code h2} or {@code memory}, if its
     *     module is on the class path
     */
    public StorageConfig withEngine(String value) {
        return new StorageConfig(value, dataDir, walDir, walsMax, snapshotsMax, unsafeNoSync, commits);
    }

    /**
     * Returns a copy with another value of {@link #dataDir}.
     *
     * @param value data directory; not used by an engine that keeps its data in memory
     */
    public StorageConfig withDataDir(Path value) {
        return new StorageConfig(engine, value, walDir, walsMax, snapshotsMax, unsafeNoSync, commits);
    }

    /**
     * Returns a copy with another value of {@link #walDir}.
     *
     * @param value directory of the Raft log, if it is not inside the data directory
     */
    public StorageConfig withWalDir(Optional<Path> value) {
        return new StorageConfig(engine, dataDir, value, walsMax, snapshotsMax, unsafeNoSync, commits);
    }

    /**
     * Returns a copy with another value of {@link #walsMax}.
     *
     * @param value WAL files to retain; 0 for all
     */
    public StorageConfig withWalsMax(int value) {
        return new StorageConfig(engine, dataDir, walDir, value, snapshotsMax, unsafeNoSync, commits);
    }

    /**
     * Returns a copy with another value of {@link #snapshotsMax}.
     *
     * @param value snapshot files to retain; 0 for all
     */
    public StorageConfig withSnapshotsMax(int value) {
        return new StorageConfig(engine, dataDir, walDir, walsMax, value, unsafeNoSync, commits);
    }

    /**
     * Returns a copy with another value of {@link #unsafeNoSync}.
     *
     * @param value whether the Raft log and the store are written without fsync; a crash of the machine then loses data
     */
    public StorageConfig withUnsafeNoSync(boolean value) {
        return new StorageConfig(engine, dataDir, walDir, walsMax, snapshotsMax, value, commits);
    }

    /**
     * Returns a copy with another value of {@link #commits}.
     *
     * @param value when the engine {@code bbolt} commits; other engines have their own schedule
     */
    public StorageConfig withCommits(CommitSettings value) {
        return new StorageConfig(engine, dataDir, walDir, walsMax, snapshotsMax, unsafeNoSync, value);
    }
}
