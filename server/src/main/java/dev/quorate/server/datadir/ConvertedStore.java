/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static dev.quorate.server.datadir.StoreFolders.BBOLT;
import static dev.quorate.server.datadir.StoreFolders.DATABASE;

import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.schema.Buckets;
import dev.quorate.server.boot.BootException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * New store of a member that replaces its old one, whose engine or layout differs.
 *
 * <pre>
 * DATA/member/discard-NAME          empty file: the store of the engine NAME does not count, and is to be deleted
 * DATA/member/snap/converting.tmp/  a new store of bbolt while it is written, because etcd ignores that file
 * DATA/member/snap/converting.tmp   as a file: a hard link to the store that a defragmentation replaces
 * </pre>
 *
 * <p>The new store is written on the file system of its final place, and reaches that place under {@code discard-NEW}.
 * The rename of this file to {@code discard-OLD} is the commit point: before, the member starts with the old store, and
 * afterwards with the new one. Only deletions follow, and the member starts even if they fail.
 *
 * <p>etcd ignores these marks, see {@link EtcdExclusion}. While a new store of bbolt is written, {@code snap/db} is an
 * invalid file, on which etcd fails. After a kill near the commit, etcd can run on a discarded {@code snap/db}. That
 * file then has the higher applied index, and counts as a second store.
 *
 * <p>Earlier releases wrote the new store to {@code member/converting.tmp}, and committed it by a rename to
 * {@code member/converted-NAME}. Both are still understood.
 */
@API(status = API.Status.INTERNAL)
public final class ConvertedStore {
    private static final String DISCARD_PREFIX = "discard-";
    private static final String WRITING = "converting.tmp";
    private static final String COMPLETE_PREFIX = "converted-";

    private ConvertedStore() {}

    /** Returns the engines whose stores count. More than one is a conflict. Changes nothing. */
    public static List<String> engines(Path member) throws IOException {
        List<String> engines = new ArrayList<>(committed(member));
        if (!engines.contains(BBOLT) && hasValidDatabase(member)) {
            try (StorageEngine discarded = EtcdExclusion.lock(StoreFolders.folder(member, BBOLT))) {
                if (isNewer(member, discarded)) {
                    engines.add(0, BBOLT);
                }
            } catch (StorageException | BootException e) {
                return engines; // the clean-up keeps the file, and reports the cause
            }
        }
        return engines;
    }

    private static boolean hasValidDatabase(Path member) throws IOException {
        Path database = StoreFolders.store(member, BBOLT);
        return Files.exists(database) && !EtcdExclusion.isInvalid(database);
    }

    /** Returns whether a discarded store has a higher applied index than all stores that count. */
    private static boolean isNewer(Path member, StorageEngine discarded) throws IOException {
        long applied = StoreReplacement.storedIndex(discarded);
        if (applied == 0) {
            return false; // etcd has created it and failed, perhaps while the other store is open
        }
        for (String name : committed(member)) {
            try (StorageEngine store =
                    StorageEngines.named(StoreFolders.engineOf(name)).openReadOnly(folder(member, name), Buckets.ALL)) {
                if (StoreReplacement.storedIndex(store) >= applied) {
                    return false;
                }
            }
        }
        return true;
    }

    private static List<String> committed(Path member) throws IOException {
        Optional<String> converted = converted(member);
        if (converted.isPresent()) {
            return List.of(converted.get());
        }
        List<String> all = new ArrayList<>(StoreFolders.engines(member));
        all.removeAll(StoreFolders.suffixes(member, DISCARD_PREFIX));
        List<String> filled = new ArrayList<>();
        for (String engine : all) {
            if (!StoreFolders.isEmpty(member, engine)) {
                filled.add(engine);
            }
        }
        return filled.isEmpty() && !all.isEmpty() ? List.of(StoreFolders.forNew(member, all.get(0))) : filled;
    }

    /** Returns the directory in which the store of an engine is now. Changes nothing. */
    public static Path folder(Path member, String engine) {
        Path complete = member.resolve(COMPLETE_PREFIX + engine);
        return Files.exists(engine.equals(BBOLT) ? complete.resolve(DATABASE) : complete)
                ? complete
                : StoreFolders.folder(member, engine);
    }

    private static Optional<String> converted(Path member) throws IOException {
        return StoreFolders.suffixes(member, COMPLETE_PREFIX).stream().findFirst();
    }

    private static Path writing(Path member) {
        return StoreFolders.folder(member, BBOLT).resolve(WRITING);
    }

    private static Path discard(Path member, String engine) {
        return member.resolve(DISCARD_PREFIX + engine);
    }

    private static void markDiscarded(Path member, String engine) throws IOException {
        DurableFiles.openPrivate(discard(member, engine), StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                .close();
        DurableFiles.syncDirectory(member);
    }

    /** Returns an empty directory for the new store. The member must have no store of this engine. */
    public static Path create(Path member, String engine) throws IOException {
        cleanUp(member);
        markDiscarded(member, engine);
        Path folder = engine.equals(BBOLT) ? writing(member) : StoreFolders.folder(member, engine);
        DurableFiles.createPrivateDirectories(folder);
        if (engine.equals(BBOLT)) {
            Path database = StoreFolders.store(member, BBOLT);
            DurableFiles.write(folder.resolve(DATABASE), new byte[EtcdExclusion.INVALID_BYTES]);
            if (!deleteDatabase(member) || !DurableFiles.renameIfAbsent(folder.resolve(DATABASE), database)) {
                throw new IOException("etcd has created " + database + " meanwhile; stop etcd, and try again");
            }
        }
        return folder;
    }

    /** Makes the new store the store of the member. It must be durable and closed, and the old one still open. */
    public static void commit(Path member, String oldEngine, String newEngine) throws IOException {
        if (newEngine.equals(BBOLT)) {
            DurableFiles.replace(writing(member).resolve(DATABASE), StoreFolders.store(member, BBOLT));
        } else {
            DurableFiles.syncDirectory(StoreFolders.folder(member, newEngine));
        }
        DurableFiles.replace(discard(member, newEngine), discard(member, oldEngine));
        if (oldEngine.equals(BBOLT)) { // now, because a waiting etcd would get the lock before the clean-up
            EtcdExclusion.invalidate(StoreFolders.store(member, BBOLT));
        }
    }

    /** Defragments an open store of bbolt. A link to the old file shows afterwards whether it has another name. */
    static void defragment(Path member, StorageEngine store) throws IOException {
        Path old = writing(member);
        try {
            Files.createLink(old, StoreFolders.store(member, BBOLT));
        } catch (FileSystemException | UnsupportedOperationException e) {
            // without hard links, the old file stays intact
        }
        boolean invalidated;
        StorageSnapshot reader = store.snapshot(); // keeps the old file locked
        try (reader) {
            store.compact();
            invalidated = EtcdExclusion.invalidate(old);
        } finally {
            DurableFiles.deleteTree(old);
        }
        if (!invalidated) {
            EtcdExclusion.pause();
        }
    }

    /** Deletes the old store of a conversion that was committed, and the new store of one that was not. */
    public static void cleanUp(Path member) throws IOException {
        DurableFiles.deleteTree(member.resolve(WRITING));
        DurableFiles.deleteTree(writing(member));
        for (String engine : StoreFolders.suffixes(member, DISCARD_PREFIX)) {
            DurableFiles.syncDirectory(member); // a kill or a failure may have prevented the sync of the commit
            if (engine.equals(BBOLT)) {
                deleteDatabase(member);
            } else {
                StoreFolders.delete(member, engine);
            }
            Files.delete(discard(member, engine));
            DurableFiles.syncDirectory(member);
        }
    }

    /** Deletes a discarded {@code snap/db}. Returns false if the file stays, because etcd has written to it. */
    private static boolean deleteDatabase(Path member) throws IOException {
        Path database = StoreFolders.store(member, BBOLT);
        Path folder = StoreFolders.folder(member, BBOLT);
        if (!Files.exists(database, LinkOption.NOFOLLOW_LINKS)) {
            return true; // etcd may create it at any moment
        }
        boolean staysIntact = false;
        if (hasValidDatabase(member)) {
            staysIntact = !EtcdExclusion.mayInvalidate(database);
            try {
                if (staysIntact) {
                    EtcdExclusion.awaitExit(folder);
                }
                try (StorageEngine discarded = EtcdExclusion.lock(folder)) {
                    if (isNewer(member, discarded)) {
                        return false;
                    }
                    EtcdExclusion.invalidate(database);
                }
            } catch (StorageException | BootException e) {
                throw new IOException("cannot check whether etcd has written to " + database + ": " + FailureText.of(e)
                        + ". Stop etcd if it runs; otherwise move that file out of the data dir, and keep it");
            }
        }
        StoreFolders.delete(member, BBOLT);
        if (staysIntact) {
            EtcdExclusion.pause();
        }
        return true;
    }

    /** Moves a store that an earlier release has committed to its final place. */
    public static void install(Path member) throws IOException {
        Optional<String> converted = converted(member);
        if (converted.isEmpty()) {
            return;
        }
        String engine = converted.get();
        for (String old : StoreFolders.engines(member)) {
            if (!old.equals(engine)) {
                markDiscarded(member, old);
            }
        }
        Path source = member.resolve(COMPLETE_PREFIX + engine);
        if (!engine.equals(BBOLT)) {
            DurableFiles.replace(source, StoreFolders.store(member, engine));
            return;
        }
        // An earlier process may have moved the file, or etcd may have written a newer one.
        if (Files.exists(source.resolve(DATABASE)) && deleteDatabase(member)) {
            moveDatabase(member, source.resolve(DATABASE));
        }
        DurableFiles.deleteTree(source);
        DurableFiles.syncDirectory(member);
    }

    private static void moveDatabase(Path member, Path source) throws IOException {
        Path target = StoreFolders.store(member, BBOLT);
        DurableFiles.deleteTree(writing(member));
        DurableFiles.createPrivateDirectories(writing(member));
        try {
            DurableFiles.replace(source, target);
        } catch (AtomicMoveNotSupportedException e) { // snap is on another file system
            Path copy = Files.copy(source, writing(member).resolve(DATABASE));
            try (FileChannel file = FileChannel.open(copy, StandardOpenOption.WRITE)) {
                file.force(true);
            }
            DurableFiles.replace(copy, target);
        }
    }
}
