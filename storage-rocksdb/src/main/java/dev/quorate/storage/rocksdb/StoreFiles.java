/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageException;
import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Checks the files of a store before RocksDB opens it. RocksDB would create a new store if {@code CURRENT} is missing,
 * and might never finish reading a damaged {@code MANIFEST}.
 */
final class StoreFiles {
    /** Release 0.0.7 opens this folder of a member, and would not see the rows of a second column family. */
    private static final String ONE_FAMILY_FOLDER = "store-rocksdb";

    private StoreFiles() {}

    /** Checks the files, and returns whether to open two {@link Families}. A store with tables keeps its layout. */
    static boolean check(Path directory, Options options, boolean readOnly) throws RocksDBException {
        try (Stream<Path> files = Files.list(directory)) {
            List<String> names =
                    files.map(file -> file.getFileName().toString()).toList();
            boolean manifest = names.stream().anyMatch(name -> name.startsWith("MANIFEST-"));
            boolean rows = names.stream().anyMatch(name -> name.endsWith(".sst"));
            // A crash can also leave a new store that has its first family only.
            boolean addsFamily = !readOnly && !rows && !directory.endsWith(ONE_FAMILY_FOLDER);
            if (!names.contains("CURRENT")) {
                if (rows) {
                    throw new StorageException(
                            "cannot open the store in " + directory + ": it has tables, but no file CURRENT", null);
                }
                if (readOnly) {
                    throw new StorageException("cannot open the store in " + directory + ": it does not exist", null);
                }
                protect(directory);
                return addsFamily;
            }
            if (!manifest) {
                throw new StorageException(
                        "cannot open the store in " + directory + ": it has a file CURRENT, but no MANIFEST", null);
            }
            checkManifest(directory);
            int families =
                    RocksDB.listColumnFamilies(options, directory.toString()).size();
            if (families == 0) { // the call does not report its errors
                RocksDB.openReadOnly(options, directory.toString()).close();
                throw new StorageException("cannot list the column families of the store in " + directory, null);
            }
            if (families == 1 && rows) {
                requireNoLostFamily(directory, names);
            }
            return families > 1 || addsFamily;
        } catch (IOException e) {
            throw new StorageException("cannot read the folder " + directory, e);
        }
    }

    /** Throws if an OPTIONS file has the family that the MANIFEST lacks. RocksDB writes the MANIFEST first. */
    private static void requireNoLostFamily(Path directory, List<String> names) throws IOException {
        String section = "[CFOptions \"" + RocksOptions.SECOND_FAMILY + "\"]";
        for (String name : names) {
            if (name.startsWith("OPTIONS-")
                    && Files.readString(directory.resolve(name), StandardCharsets.ISO_8859_1)
                            .contains(section)) {
                throw new StorageException(
                        "cannot open the store in " + directory + ": its MANIFEST is truncated", null);
            }
        }
    }

    /** RocksDB creates files that all users can read, so the directory of a new store must be private. */
    private static void protect(Path directory) throws IOException {
        try {
            DurableFiles.makeDirectoryPrivate(directory);
        } catch (FileSystemException e) {
            return; // it belongs to another user, such as the root of a volume, and that user sets the permissions
        }
    }

    private static void checkManifest(Path directory) throws IOException {
        String name = Files.readString(directory.resolve("CURRENT"), StandardCharsets.ISO_8859_1)
                .strip();
        if (!name.matches("MANIFEST-[0-9]+") || !Files.isRegularFile(directory.resolve(name))) {
            throw new StorageException(
                    "cannot open the store in " + directory + ": its file CURRENT names no MANIFEST that is there",
                    null);
        }
        long damaged;
        try (InputStream file = Files.newInputStream(directory.resolve(name))) {
            damaged = Manifest.damagedAt(file, Files.size(directory.resolve(name)));
        }
        if (damaged >= 0) {
            String text = name + " is damaged at byte " + damaged;
            throw new StorageException(
                    "cannot open the store in " + directory + ": " + text, new ChecksumException(text, null));
        }
    }
}
