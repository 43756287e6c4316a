/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Names, modes and bytes of all files in a directory, in memory.
 *
 * @param entries by path, relative to the directory
 */
public record FileTree(SortedMap<String, Entry> entries) {
    private static final int BLOCK_BYTES = 4096;
    private static final byte[] ZEROS = new byte[BLOCK_BYTES];

    /**
     * A file or a directory.
     *
     * @param size size of a file; -1 for a directory
     * @param content the bytes without the blocks of zeros at the end
     */
    record Entry(Set<PosixFilePermission> mode, long size, Bytes content) {
        @Override
        public String toString() {
            return PosixFilePermissions.toString(mode) + " " + size + " " + content.hashCode();
        }
    }

    /** Reads a directory. Omits files that are deleted meanwhile. */
    public static FileTree read(Path root) throws IOException {
        FileTree tree = new FileTree(new TreeMap<>());
        tree.add(root, root);
        return tree;
    }

    /** Reads a directory until two results are equal. They are then its state at one moment, even if threads write. */
    public static FileTree readSettled(Path root) throws IOException {
        FileTree last = read(root);
        for (FileTree next = read(root); !next.equals(last); next = read(root)) {
            last = next;
        }
        return last;
    }

    private void add(Path root, Path path) throws IOException {
        try {
            Set<PosixFilePermission> mode = Files.getPosixFilePermissions(path, LinkOption.NOFOLLOW_LINKS);
            String name = root.relativize(path).toString();
            if (!Files.isDirectory(path)) {
                byte[] bytes = Files.readAllBytes(path);
                int end = bytes.length;
                while (end >= BLOCK_BYTES && Arrays.equals(bytes, end - BLOCK_BYTES, end, ZEROS, 0, BLOCK_BYTES)) {
                    end -= BLOCK_BYTES;
                }
                entries.put(name, new Entry(mode, bytes.length, Bytes.wrap(Arrays.copyOf(bytes, end))));
                return;
            }
            entries.put(name, new Entry(mode, -1, Bytes.EMPTY));
            try (Stream<Path> children = Files.list(path)) {
                for (Path child : children.toList()) {
                    add(root, child);
                }
            }
        } catch (NoSuchFileException e) {
            // a background thread has deleted it
        }
    }

    /** Replaces a directory by these files. */
    public void write(Path root) throws IOException {
        DurableFiles.deleteTree(root);
        for (var named : entries.entrySet()) {
            Path path = root.resolve(named.getKey());
            Entry entry = named.getValue();
            if (entry.size < 0) {
                Files.createDirectories(path);
            } else {
                try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
                    file.write(entry.content.toArray());
                    file.setLength(entry.size);
                }
            }
            Files.setPosixFilePermissions(path, entry.mode);
        }
    }
}
