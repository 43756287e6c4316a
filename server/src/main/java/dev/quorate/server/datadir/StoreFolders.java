/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * Places of the stores in the directory of a member. {@code snap} and {@code store-NAME} may be links or mount points.
 *
 * <pre>
 * DATA/member/snap/db       the store of the engine bbolt, as in etcd
 * DATA/member/store-NAME/   the store of another engine
 * </pre>
 *
 * <p>A store has the name of its engine, except that {@code rocksdb} with two column families is {@code rocksdb2}.
 * Release 0.0.7 cannot read that layout, and refuses it as an unknown engine. This class and {@link ConvertedStore}
 * likewise treat the two layouts as two engines.
 */
@API(status = API.Status.INTERNAL)
public final class StoreFolders {
    /** The engine whose store is that of etcd, and is therefore in the same place. */
    static final String BBOLT = "bbolt";

    static final String DATABASE = "db";

    private static final String ROCKSDB = "rocksdb";
    private static final String ROCKSDB2 = "rocksdb2";
    private static final String PREFIX = "store-";
    private static final String UNUSED_PREFIX = "unused-";

    private StoreFolders() {}

    /** Returns the engine that opens a store. */
    public static String engineOf(String store) {
        return store.equals(ROCKSDB2) ? ROCKSDB : store;
    }

    /** Returns the name of an engine's store in its latest layout. */
    public static String latest(String engine) {
        return engine.equals(ROCKSDB) ? ROCKSDB2 : engine;
    }

    /** Returns the name of an engine's store: the one among these stores, or else the {@link #latest}. */
    public static String among(List<String> stores, String engine) {
        return stores.contains(engine) ? engine : latest(engine);
    }

    /** Returns the name for a new store. An empty folder of an earlier layout is used, since it may be a mount. */
    static String forNew(Path member, String engine) throws IOException {
        return isEmpty(member, engine) && !Files.exists(store(member, latest(engine))) ? engine : latest(engine);
    }

    /** Returns the directory that an engine is opened on. */
    static Path folder(Path member, String engine) {
        return member.resolve(engine.equals(BBOLT) ? "snap" : PREFIX + engine);
    }

    /** Returns the file or the directory that holds the store and nothing else. */
    public static Path store(Path member, String engine) {
        return engine.equals(BBOLT) ? folder(member, engine).resolve(DATABASE) : folder(member, engine);
    }

    /** Returns the engines that have a file or a directory. */
    public static List<String> engines(Path member) throws IOException {
        Stream<String> bbolt = Files.exists(store(member, BBOLT)) ? Stream.of(BBOLT) : Stream.empty();
        return Stream.concat(bbolt, suffixes(member, PREFIX).stream()).toList();
    }

    /** Returns the rest of each name in a directory that has a prefix, sorted. */
    public static List<String> suffixes(Path folder, String prefix) throws IOException {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(name -> name.startsWith(prefix))
                    .map(name -> name.substring(prefix.length()))
                    .sorted()
                    .toList();
        }
    }

    /** Returns whether an engine has only a directory without files. */
    public static boolean isEmpty(Path member, String engine) throws IOException {
        Path store = store(member, engine);
        return Files.isDirectory(store) && files(store).isEmpty();
    }

    private static List<Path> files(Path folder) throws IOException {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.filter(entry -> !entry.endsWith("lost+found")).toList();
        }
    }

    /**
     * Checks the links and mounts of a member before a conversion, which deletes everything in a store's directory.
     *
     * @param engine the new engine
     * @throws IllegalArgumentException if other files would be deleted, or a new layout would take a store off its disk
     */
    static void requireConvertible(Path member, Path wal, String engine) throws IOException {
        List<Path> stores = suffixes(member, PREFIX).stream()
                .map(name -> folder(member, name))
                .toList();
        List<Path> parts = new ArrayList<>(List.of(wal, folder(member, BBOLT)));
        parts.addAll(stores);
        for (Path store : stores) {
            for (Path part : parts) {
                if (!part.equals(store) && Files.isDirectory(store) && Files.exists(part) && contains(store, part)) {
                    throw new IllegalArgumentException(part + " is within the directory of " + store
                            + ", and would be deleted with that store: give each a directory of its own");
                }
            }
        }
        Path old = store(member, engine);
        Path target = store(member, forNew(member, engine));
        if (!target.equals(old) && Mounts.isMountOrLink(old) && !Files.exists(target)) {
            throw new IllegalArgumentException(old + " is a mount point or a link, and the store would leave that disk."
                    + " To keep it there, convert to bbolt, move the mount point or link to " + target
                    + ", and convert to " + engine + ". To put it elsewhere, create " + target + " first");
        }
    }

    /** Compares the directories themselves, because their paths do not reveal a bind mount. */
    private static boolean contains(Path folder, Path other) throws IOException {
        for (Path entry : files(folder)) {
            if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS) && contains(entry, other)) {
                return true;
            }
        }
        return Files.isSameFile(folder, other);
    }

    /** Deletes a store durably, if it exists. A link or a mount point stays, without files. */
    public static void delete(Path member, String engine) throws IOException {
        Path store = store(member, engine);
        if (!Files.isDirectory(store)) {
            if (Files.deleteIfExists(store)) {
                DurableFiles.syncDirectory(engine.equals(BBOLT) ? folder(member, engine) : member);
            }
            return;
        }
        for (Path file : files(store)) {
            DurableFiles.deleteTree(file);
        }
        DurableFiles.syncDirectory(store);
        if (!Files.isSymbolicLink(store)) {
            try {
                Files.delete(store);
            } catch (FileSystemException e) {
                return; // a mount point
            }
            DurableFiles.syncDirectory(member);
        }
    }

    /** Renames a store within its directory, so that no member uses it, and returns its new path. */
    public static Path setAside(Path member, String engine) throws IOException {
        Path store = store(member, engine);
        for (int number = 1; ; number++) {
            Path aside = store.resolveSibling(UNUSED_PREFIX + engine + "-" + number);
            if (!Files.exists(aside, LinkOption.NOFOLLOW_LINKS)) {
                DurableFiles.replace(store, aside);
                return aside;
            }
        }
    }
}
