/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.files.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The file system, as one engine uses it.
 *
 * <p>Each open file is locked with {@link Flock}. Where that cannot be called, the file {@code db.lock} is locked
 * instead, which excludes only other processes of Quorate.
 */
final class LocalDisk implements Disk {
    /** System property: if true, a file of etcd is opened even without etcd's lock. */
    static final String ETCD_STOPPED = "quorate.bbolt.etcdStopped";

    /** Start of the name of a replaced file that still has readers, where an open file must have a name. */
    private static final String REPLACED = BboltEngine.FILE + ".tmp.replaced.";

    private final boolean syncing;
    private final Host host;
    private final List<OpenFile> open = new ArrayList<>();
    private @Nullable Closeable lockFile; // held while a file is open
    private int replacements;

    /**
     * Creates the view.
     *
     * @param syncing whether {@link BlockFile#sync} waits for the disk
     */
    LocalDisk(boolean syncing) {
        this(syncing, Host.CURRENT);
    }

    LocalDisk(boolean syncing, Host host) {
        this.syncing = syncing;
        this.host = host;
    }

    /** An open file with its current name and its lock. */
    private final class OpenFile {
        private final LocalFile file;
        private @Nullable Path path; // null after it was replaced
        private @Nullable Path temporaryName;
        private @Nullable Closeable lock;

        OpenFile(Path path, boolean readOnly) {
            this.path = path;
            this.file = new LocalFile(readOnly, syncing, () -> closed(this));
        }
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path);
    }

    @Override
    public BlockFile open(Path path) throws IOException {
        return open(path, false);
    }

    @Override
    public BlockFile openReadOnly(Path path) throws IOException {
        return open(path, true);
    }

    private synchronized BlockFile open(Path path, boolean readOnly) throws IOException {
        OpenFile opened = new OpenFile(path, readOnly);
        boolean first = open.isEmpty();
        open.add(opened);
        try {
            Flock flock = host.flock();
            if (flock == null && first) {
                lockFile = lock(path.resolveSibling(BboltEngine.FILE + ".lock"), readOnly);
            }
            if (!readOnly && !Files.exists(path)) {
                DurableFiles.createPrivateFile(path);
            }
            opened.lock = flock == null ? null : flock.acquire(path, readOnly);
            if (first && !readOnly && !host.renamesOpenFiles()) {
                deleteReplaced(path.toAbsolutePath().resolveSibling("."));
            }
            opened.file.attach(path);
            return opened.file;
        } catch (IOException e) {
            opened.file.close();
            throw e;
        }
    }

    private static @Nullable Closeable lock(Path path, boolean readOnly) throws IOException {
        if (!Files.exists(path)) {
            if (readOnly) {
                return null; // every writer without flock has created it
            }
            DurableFiles.createPrivateFile(path);
        }
        Runnable release = DurableFiles.tryReserve(path);
        if (release == null) {
            throw new FileInUseException();
        }
        Closeable lock = release::run;
        try {
            FileChannel file = FileChannel.open(path, readOnly ? StandardOpenOption.READ : StandardOpenOption.WRITE);
            lock = () -> {
                try {
                    file.close();
                } finally {
                    release.run();
                }
            };
            if (!DurableFiles.tryLock(file, readOnly)) {
                throw new FileInUseException();
            }
            return lock;
        } catch (IOException e) {
            lock.close();
            throw e;
        }
    }

    /** Deletes the replaced files that a crash has left. */
    private static void deleteReplaced(Path folder) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, REPLACED + "*")) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
    }

    private synchronized void closed(OpenFile file) throws IOException {
        if (!open.remove(file)) {
            return;
        }
        if (file.lock != null) {
            file.lock.close();
        }
        if (open.isEmpty() && lockFile != null) {
            lockFile.close();
            lockFile = null;
        }
        if (file.temporaryName != null) {
            Files.deleteIfExists(file.temporaryName);
        }
    }

    @Override
    public void checkExcludesEtcd() throws IOException {
        if (host.flock() == null && !Boolean.getBoolean(ETCD_STOPPED)) {
            throw new IOException("etcd wrote it last and may still be running, and etcd's lock is not available ("
                    + host.flockProblem() + "). To open it without that lock, stop etcd and give the JVM -D"
                    + ETCD_STOPPED + "=true");
        }
    }

    @Override
    public synchronized void replace(Path source, Path target) throws IOException {
        OpenFile moved = find(source);
        OpenFile replaced = find(target);
        if (host.renamesOpenFiles()) {
            DurableFiles.replace(source, target);
        } else {
            replaceClosed(source, target, moved, replaced);
        }
        if (replaced != null) {
            replaced.path = null;
        }
        if (moved != null) {
            moved.path = target;
        }
    }

    private @Nullable OpenFile find(Path path) {
        return open.stream().filter(file -> path.equals(file.path)).findAny().orElse(null);
    }

    /**
     * Closes both files for the time of the rename; their readers wait. The replaced file gets a second name before, so
     * that it can be opened again and the target exists at all times.
     */
    private void replaceClosed(Path source, Path target, @Nullable OpenFile moved, @Nullable OpenFile replaced)
            throws IOException {
        Path kept = target.resolveSibling(REPLACED + replacements++);
        if (replaced != null) {
            replaced.temporaryName = kept;
            try {
                Files.createLink(kept, target);
            } catch (UnsupportedOperationException | FileSystemException e) {
                Files.copy(target, kept); // the file system has no hard links
            }
        }
        whileClosed(replaced, kept, () -> whileClosed(moved, target, () -> DurableFiles.replace(source, target)));
    }

    private interface Action {
        void run() throws IOException;
    }

    /** Runs an action, and then opens the file under a new name. After a failure, the file stays closed. */
    private static void whileClosed(@Nullable OpenFile open, Path name, Action action) throws IOException {
        if (open == null) {
            action.run();
            return;
        }
        open.file.pause();
        try {
            open.file.detach();
            action.run();
            open.file.attach(name);
        } finally {
            open.file.resume();
        }
    }

    @Override
    public void delete(Path path) throws IOException {
        Files.deleteIfExists(path);
    }
}
