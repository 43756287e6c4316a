/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.server.backup.store.BackupBucket;
import dev.quorate.server.backup.store.BackupFolder;
import dev.quorate.server.backup.store.BackupStore;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.MemberConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The locations that a member's settings name. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class BackupLocations implements AutoCloseable {
    private final MemberConfig config;
    private final @Nullable BackupBucket backups;
    private final @Nullable BackupBucket initial;

    /** Checks URLs and keys, without the network. Throws {@link InvalidSettingException}. */
    public BackupLocations(MemberConfig config, Adapters adapters) {
        this.config = config;
        backups = open("backup-url", config.maintenance().backup().url(), adapters);
        initial = open("initial-snapshot", config.cluster().autopilot().initialUrl(), adapters);
    }

    private @Nullable BackupBucket open(String flag, Optional<String> url, Adapters adapters) {
        Path keyFile = config.maintenance().backup().keyFile().orElse(null);
        try {
            return url.isEmpty() ? null : BackupBucket.open(url.get(), keyFile, adapters);
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException("cannot use the bucket of --" + flag + ": " + e.getMessage());
        }
    }

    /** Returns where the member writes its backups; null if it writes none. See {@link BackupFolder}. */
    public @Nullable BackupStore backups(SnapshotFormat format, long memberId, LongSupplier reserveBytes) {
        Path folder = config.maintenance().backup().folder().orElse(null);
        return folder == null
                ? backups
                : new BackupFolder(folder.toAbsolutePath().normalize(), format, memberId, reserveBytes);
    }

    /** Returns the reader of {@code initial-snapshot}; null without that setting. */
    public @Nullable InitialSnapshots initialSnapshots(SnapshotFormat format) {
        BackupStore own = backups(format, 0, () -> 0);
        BackupOwner seeds = BackupOwner.ofSeeds(config);
        Path path = config.cluster().autopilot().initialSnapshot().orElse(null);
        if (initial != null) {
            return new InitialSnapshots(initial, own, format, seeds);
        }
        return path == null ? null : new InitialSnapshots(path, own, format, seeds);
    }

    /** Returns how long a seed waits before it lists the locations again. */
    public Duration listingPause() {
        return Stream.of(backups, initial)
                .filter(Objects::nonNull)
                .map(BackupStore::listingPause)
                .findAny()
                .orElse(Duration.ZERO);
    }

    @Override
    public void close() {
        if (backups != null) {
            backups.close();
        }
        if (initial != null) {
            initial.close();
        }
    }
}
