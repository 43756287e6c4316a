/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * New store of a member that replaces its old one, whose engine differs.
 *
 * <pre>
 * DATA/member/converting.tmp/   the new store while it is written
 * DATA/member/converted-NAME/   the complete new store of the engine NAME
 * </pre>
 *
 * <p>The rename of the first directory to the second one is the commit point: before, the member starts with the old
 * store, and afterwards with the new one. The old store is deleted only then. If the process ends in between, the next
 * one that opens the data directory continues.
 */
final class ConvertedStore {
    private static final String WRITING = "converting.tmp";
    private static final String COMPLETE_PREFIX = "converted-";
    private static final String DATABASE = "db";

    private ConvertedStore() {}

    /** Returns an empty directory for the new store. */
    static Path create(Path member) throws IOException {
        Path folder = member.resolve(WRITING);
        DurableFiles.deleteTree(folder);
        return Files.createDirectory(folder);
    }

    /** Returns the engine of a complete new store that has not replaced the old one yet. */
    static Optional<String> engine(Path member) throws IOException {
        return complete(member).map(folder -> nameOf(folder).substring(COMPLETE_PREFIX.length()));
    }

    private static Optional<Path> complete(Path member) throws IOException {
        try (Stream<Path> entries = Files.list(member)) {
            return entries.filter(entry -> nameOf(entry).startsWith(COMPLETE_PREFIX))
                    .findFirst();
        }
    }

    private static String nameOf(Path path) {
        return String.valueOf(path.getFileName());
    }

    /** Makes the new store the store of the member. It must be closed. */
    static void commit(Path member, String engine) throws IOException {
        Files.move(member.resolve(WRITING), member.resolve(COMPLETE_PREFIX + engine), StandardCopyOption.ATOMIC_MOVE);
        DurableFiles.syncDirectory(member);
        install(member);
    }

    /**
     * Replaces the old store by a complete new one, if there is one. Deletes the files of an interrupted conversion.
     */
    static void install(Path member) throws IOException {
        DurableFiles.deleteTree(member.resolve(WRITING));
        Optional<Path> complete = complete(member);
        if (complete.isEmpty()) {
            return;
        }
        Path source = complete.get();
        String engine = nameOf(source).substring(COMPLETE_PREFIX.length());
        Path database = member.resolve("snap").resolve(DATABASE);
        boolean bbolt = engine.equals(DataDir.BBOLT);
        if (!bbolt) {
            Files.deleteIfExists(database);
        }
        for (Path old : stores(member)) {
            DurableFiles.deleteTree(old);
        }
        if (!bbolt) {
            Files.move(source, member.resolve(DataDir.STORE_PREFIX + engine), StandardCopyOption.ATOMIC_MOVE);
        } else {
            Path made = source.resolve(DATABASE);
            if (Files.exists(made)) { // otherwise an earlier process has moved it
                Files.createDirectories(member.resolve("snap"));
                Files.move(made, database, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
                DurableFiles.syncDirectory(member.resolve("snap"));
            }
            DurableFiles.deleteTree(source);
        }
        DurableFiles.syncDirectory(member);
    }

    private static List<Path> stores(Path member) throws IOException {
        try (Stream<Path> entries = Files.list(member)) {
            return entries.filter(entry -> nameOf(entry).startsWith(DataDir.STORE_PREFIX))
                    .toList();
        }
    }
}
