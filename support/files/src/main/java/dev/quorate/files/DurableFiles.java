/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.files;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.Channels;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Creates private files, syncs directories, replaces files atomically and locks them.
 *
 * <p>Each method asks the file system of its path what it supports. Without POSIX attributes, as on Windows, a new file
 * inherits the access rules of its directory, and directories are not synced, because they cannot be opened.
 */
@API(status = API.Status.INTERNAL)
public final class DurableFiles {
    private static final Set<Object> RESERVED = ConcurrentHashMap.newKeySet();

    private DurableFiles() {}

    /** Creates a directory and its missing parents, durably and for the owner only. An existing one stays as it is. */
    public static void createPrivateDirectories(Path folder) throws IOException {
        if (Files.isDirectory(folder)) {
            return;
        }
        Path parent = folder.toAbsolutePath().getParent();
        if (parent != null) {
            createPrivateDirectories(parent);
        }
        Files.createDirectories(folder, permissions(folder, "rwx------"));
        syncParent(folder);
    }

    /** Opens a file. If the options create it, only the owner can read and write it. */
    public static FileChannel openPrivate(Path file, OpenOption... options) throws IOException {
        return FileChannel.open(file, Set.of(options), permissions(file, "rw-------"));
    }

    /** Creates an empty file that only the owner can read and write. Fails if the file exists. */
    public static void createPrivateFile(Path file) throws IOException {
        Files.createFile(file, permissions(file, "rw-------"));
    }

    /** Restricts an existing directory to its owner. */
    public static void makeDirectoryPrivate(Path folder) throws IOException {
        if (isPosix(folder)) {
            Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
        }
    }

    /**
     * Opens a channel that syncs an existing file. An interrupt does not close it. Unlike {@code FileDescriptor.sync},
     * its {@code force} also flushes the drive on macOS. Close it together with the file's other descriptors, because
     * closing it drops the locks of the process.
     */
    public static AsynchronousFileChannel openForSync(Path file) throws IOException {
        return AsynchronousFileChannel.open(file, StandardOpenOption.WRITE);
    }

    private static FileAttribute<?>[] permissions(Path path, String mode) {
        return isPosix(path)
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
                : new FileAttribute<?>[0];
    }

    private static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    /**
     * Makes the entries of a directory durable, even if the thread is interrupted. Skips a directory that the process
     * may write to but not read.
     */
    public static void syncDirectory(Path folder) throws IOException {
        boolean interrupted = Thread.interrupted();
        try {
            for (boolean done = !isPosix(folder); !done; ) {
                try (FileChannel entries = FileChannel.open(folder, StandardOpenOption.READ)) {
                    entries.force(true);
                    done = true;
                } catch (AccessDeniedException e) {
                    return; // a sync needs a descriptor, and that needs the permission to read
                } catch (ClosedByInterruptException e) {
                    interrupted |= Thread.interrupted();
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static void syncParent(Path path) throws IOException {
        Path parent = path.toAbsolutePath().getParent();
        if (parent != null) {
            syncDirectory(parent);
        }
    }

    /**
     * Renames a file or a directory atomically and durably. Replaces an existing file. The content of the source must
     * be durable already.
     */
    public static void replace(Path source, Path target) throws IOException {
        retryWhileInUse(
                source,
                () -> Files.move(source, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING));
        syncParent(target);
        if (!source.resolveSibling(target.getFileName()).equals(target)) {
            syncParent(source);
        }
    }

    /**
     * Renames a file durably within its directory, unless the name exists. Of two processes that want the same name,
     * only one gets it, provided that the file system has hard links.
     *
     * @return false if the target exists
     */
    public static boolean renameIfAbsent(Path source, Path target) throws IOException {
        try {
            if (link(source, target)) {
                retryWhileInUse(source, () -> Files.delete(source));
            } else {
                retryWhileInUse(source, () -> Files.move(source, target));
            }
        } catch (FileAlreadyExistsException e) {
            return false;
        }
        syncParent(target);
        return true;
    }

    /** A rename or a deletion. */
    interface Change {
        void run() throws IOException;
    }

    /**
     * Retries for a second on Windows, where a virus scanner keeps a new file open for a moment. The JDK reports that
     * as denied access, or without a specific exception. An interrupt cuts the pauses short.
     */
    static void retryWhileInUse(Path file, Change change) throws IOException {
        for (int retries = 50; ; retries--) {
            try {
                change.run();
                return;
            } catch (FileSystemException e) {
                boolean inUse = e instanceof AccessDeniedException || e.getClass() == FileSystemException.class;
                if (!inUse || retries == 0 || isPosix(file)) {
                    throw e;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            }
        }
    }

    /** Returns the size of the file system of a directory; 0 if it reports none, as ramfs and some FUSE mounts do. */
    public static long totalBytes(Path directory) {
        // A FileStore needs the mount table, which a chroot may lack.
        return directory.getFileSystem().equals(FileSystems.getDefault())
                ? directory.toFile().getTotalSpace()
                : 0;
    }

    /** Returns the space that is left in a directory; {@link Long#MAX_VALUE} if its file system reports no size. */
    public static long freeBytes(Path directory) {
        return totalBytes(directory) > 0 ? directory.toFile().getUsableSpace() : Long.MAX_VALUE;
    }

    /** Returns whether two directories share their space, also through different mounts. In doubt, they do. */
    public static boolean isSameFileSystem(Path one, Path other) {
        try {
            return one.getFileSystem().supportedFileAttributeViews().contains("unix")
                    ? Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"))
                    : Files.getFileStore(one).equals(Files.getFileStore(other));
        } catch (IOException e) {
            return true;
        }
    }

    /** Creates a hard link. Returns false if the file system refuses it. */
    private static boolean link(Path source, Path target) throws IOException {
        try {
            Files.createLink(target, source);
            return true;
        } catch (FileSystemException | UnsupportedOperationException e) {
            return false; // the rename reports errors that are not about links
        }
    }

    /** Writes a private file by way of {@code NAME.tmp}. After a crash, the file has the old or the new content. */
    public static void write(Path file, byte[] content) throws IOException {
        write(file, out -> out.write(content));
    }

    /** The content of a file. */
    @FunctionalInterface
    public interface Content {
        /** Writes it to a stream without a buffer, which it must not close. */
        void writeTo(OutputStream out) throws IOException;
    }

    /** Returns the name under which {@link #write} writes a file. It may be left after a failure. */
    public static Path temporary(Path file) {
        return file.resolveSibling(file.getFileName() + ".tmp");
    }

    /** Writes a private file like {@link #write(Path, byte[])}. */
    public static void write(Path file, Content content) throws IOException {
        Path temporary = temporary(file);
        Files.deleteIfExists(temporary);
        try (FileChannel channel = openPrivate(temporary, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            content.writeTo(Channels.newOutputStream(channel));
            channel.force(true);
        } catch (IOException e) {
            Files.deleteIfExists(temporary); // on a full disk, it has taken the last free space
            throw e;
        }
        replace(temporary, file);
    }

    /** Deletes a file, or a directory with its content, if it exists. Deletes links and does not follow them. */
    public static void deleteTree(Path root) throws IOException {
        if (!Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.delete(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path folder, @Nullable IOException failure) throws IOException {
                if (failure != null) {
                    throw failure;
                }
                Files.delete(folder);
                return FileVisitResult.CONTINUE;
            }
        });
    }

    /**
     * Locks a whole file until the channel is closed. On POSIX systems, a process also loses the lock when it closes
     * any other channel of the file.
     *
     * @param file open for reading if the lock is shared, else for writing
     * @param shared whether other processes may hold shared locks too
     * @return false if this process or another one holds a conflicting lock
     */
    public static boolean tryLock(FileChannel file, boolean shared) throws IOException {
        try {
            return file.tryLock(0, Long.MAX_VALUE, shared) != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }

    /**
     * Reserves an existing file or directory for one user in this process. Call it before a file is opened to be
     * locked: a second user that opens the file, finds it locked and closes it would drop the lock of the first.
     *
     * @return the action that ends the reservation, or null if the path is reserved already
     */
    public static @Nullable Runnable tryReserve(Path path) throws IOException {
        Path real = path.toRealPath();
        Object identity = Files.readAttributes(real, BasicFileAttributes.class).fileKey();
        List<Object> key = List.of(real, Objects.requireNonNullElse(identity, real));
        if (!RESERVED.add(key)) {
            return null;
        }
        AtomicBoolean held = new AtomicBoolean(true);
        return () -> {
            if (held.getAndSet(false)) {
                RESERVED.remove(key);
            }
        };
    }
}
