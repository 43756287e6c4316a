/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.text.FailureText;
import dev.quorate.server.feature.backup.BackupCatalog.Entry;
import dev.quorate.server.feature.backup.state.BackupContent;
import dev.quorate.server.feature.backup.state.BackupOrigin;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.feature.backup.store.BackupStore;
import java.io.IOException;
import java.util.Optional;
import org.apiguardian.api.API;

/** Looks for backups that an empty cluster would supersede. */
@API(status = API.Status.INTERNAL)
public final class ExistingBackups {
    private ExistingBackups() {}

    /**
     * Describes the newest backup that shares a peer address with the seeds. A backup or a location that cannot be read
     * counts too. Blocks.
     *
     * @return a phrase that begins with a verb; empty if there is no such backup
     */
    public static Optional<String> describe(BackupStore store, BackupOwner seeds) {
        BackupCatalog catalog = new BackupCatalog(store);
        String reading = store.locate("");
        try {
            for (Entry backup : catalog.listWithoutLog()) {
                reading = store.locate(backup.name());
                if (belongs(catalog, backup, seeds)) {
                    return Optional.of("has the backup " + reading);
                }
            }
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            return Optional.of("cannot read " + reading + " to look for a backup (" + FailureText.of(e) + ")");
        }
    }

    static boolean belongs(BackupCatalog catalog, Entry backup, BackupOwner seeds) {
        BackupOrigin origin = backup.origin();
        if (origin != null) {
            return seeds.sharesAddress(origin.owner().peerUrls());
        }
        try (SnapshotFile file =
                catalog.store.openWithoutRecord(backup.name(), false).orElse(null)) {
            return file == null || seeds.sharesAddress(BackupContent.peerUrls(file));
        }
    }
}
