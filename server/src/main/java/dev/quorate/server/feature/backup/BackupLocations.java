/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.snapshot.SnapshotFormat;
import dev.quorate.server.config.ConfigRules;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.state.TimelineSelection;
import dev.quorate.server.feature.backup.store.BackupBucket;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.feature.backup.store.BackupStore;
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
    private final TimelineSelection selection;

    /** Checks URLs and keys, without the network. Throws {@link InvalidSettingException}. */
    public BackupLocations(MemberConfig config, Adapters adapters) {
        this.config = config;
        backups = open("backup-url", config.get(Flags.BACKUP_URL), adapters);
        selection = TimelineSelection.parse(config.get(Flags.INITIAL_SNAPSHOT).orElse(""));
        config.initialUrl().ifPresent(url -> ConfigRules.checkBucket("--initial-snapshot", selection.location()));
        initial = open("initial-snapshot", config.initialUrl().map(url -> selection.location()), adapters);
    }

    private @Nullable BackupBucket open(String flag, Optional<String> url, Adapters adapters) {
        Path keyFile = config.get(Flags.BACKUP_KEY_FILE).orElse(null);
        try {
            return url.isEmpty() ? null : BackupBucket.open(url.get(), keyFile, adapters);
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException("cannot use the bucket of --" + flag + ": " + e.getMessage());
        }
    }

    /** Returns where the member writes its backups; null if it writes none. See {@link BackupFolder}. */
    public @Nullable BackupStore backups(SnapshotFormat format, long memberId, LongSupplier reserveBytes) {
        Path folder = config.get(Flags.BACKUP_DIR).orElse(null);
        return folder == null
                ? backups
                : new BackupFolder(folder.toAbsolutePath().normalize(), format, memberId, reserveBytes);
    }

    /**
     * Returns the reader of {@code initial-snapshot}; null without that setting.
     *
     * @param spool see {@link BackupStore#keepingDownloads}
     */
    public @Nullable InitialSnapshots initialSnapshots(
            SnapshotFormat format, RestoreContext context, Clock clock, Path spool) {
        BackupStore own = backups(format, 0, () -> 0);
        var search = new InitialSnapshots.Search(
                format, BackupOwner.ofSeeds(config), selection, context, new ProgressLog(clock));
        if (initial != null) {
            return new InitialSnapshots(null, initial.keepingDownloads(spool), own, search);
        }
        return config.initialPath()
                .map(path -> new InitialSnapshots(path.getFileSystem().getPath(selection.location()), own, search))
                .orElse(null);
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
