/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.snapshot.ObjectStore.Content;
import dev.quorate.api.snapshot.ObjectStore.Item;
import dev.quorate.api.snapshot.SnapshotFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A real backup directory of the {@link BackupModel}, on a volume that fills up or refuses deletions. */
final class ModelVolume implements BackupStore.Local {
    final Path folder;
    final Map<String, Written> files = new HashMap<>(); // that must exist, by name
    int capacity = Integer.MAX_VALUE; // backups that fit above the reserve
    boolean immutable;
    private final BackupFolder real;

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
        this.folder = Files.createDirectories(folder);
        real = new BackupFolder(folder, new TextSnapshots());
    }

    List<String> backups() throws IOException {
        return real.list().stream()
                .map(Item::name)
                .filter(name -> !name.startsWith("."))
                .sorted()
                .toList();
    }

    boolean isIntact(String name) throws IOException {
        return Files.readString(folder.resolve(name)).endsWith("good");
    }

    @Override
    public void prepare() throws IOException {
        real.prepare();
    }

    @Override
    public List<Item> list() throws IOException {
        return real.list();
    }

    @Override
    public List<String> listArchive(String prefix, String after) throws IOException {
        return real.listArchive(prefix, after);
    }

    @Override
    public Optional<String> findAny() throws IOException {
        return real.findAny();
    }

    @Override
    public InputStream get(String name) throws IOException {
        return real.get(name);
    }

    @Override
    public SnapshotFile open(String name, boolean verified) {
        return real.open(name, verified);
    }

    @Override
    public String put(Iterator<String> names, Content content) throws IOException {
        return real.put(names, content);
    }

    @Override
    public void delete(String name) throws IOException {
        if (immutable && Files.exists(folder.resolve(name))) {
            throw new AccessDeniedException(locate(name));
        }
        real.delete(name);
    }

    @Override
    public void requireSpace(long bytes) throws IOException {
        if (backups().size() >= capacity) {
            throw new FullException("not enough space in " + folder);
        }
    }

    @Override
    public String locate(String name) {
        return real.locate(name);
    }
}
