/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.server.feature.backup.store.BackupFolder;
import dev.quorate.server.feature.backup.store.BackupStore.FullException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A real backup directory of the {@link BackupModel}, on a volume that fills up or refuses deletions. */
final class ModelVolume extends BackupFolder {
    final Path folder;
    final Map<String, Written> files = new HashMap<>(); // that must exist, by name
    int capacity = Integer.MAX_VALUE; // backups that fit above the reserve
    boolean immutable;

    /**
     * What is true of a file.
     *
     * @param serial order of writing
     * @param historyId in its record; 0 if it has none
     * @param scheduled false for a snapshot of {@code recover}
     */
    // More than seven components: one per fact that a rule names
    record Written(
            ModelCluster log,
            long index,
            long revision,
            boolean corrupt,
            List<Long> members,
            long serial,
            long historyId,
            boolean scheduled) {}

    ModelVolume(Path folder) throws IOException {
        super(folder, new TextSnapshots());
        this.folder = Files.createDirectories(folder);
    }

    List<String> backups() throws IOException {
        return list().stream()
                .map(Item::name)
                .filter(name -> !name.startsWith("."))
                .sorted()
                .toList();
    }

    boolean isIntact(String name) throws IOException {
        return Files.readString(folder.resolve(name)).endsWith("good");
    }

    @Override
    public void delete(String name) throws IOException {
        if (immutable && Files.exists(folder.resolve(name))) {
            throw new AccessDeniedException(locate(name));
        }
        super.delete(name);
    }

    @Override
    public void requireSpace(long bytes) throws IOException {
        if (backups().size() >= capacity) {
            throw new FullException("not enough space in " + folder);
        }
    }
}
