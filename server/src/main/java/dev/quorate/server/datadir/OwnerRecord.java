/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.files.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names the process that holds a lock file. That process loses its POSIX lock as soon as any of its code closes a
 * descriptor of the file, as a backup job does. The record outlasts that.
 *
 * <pre>
 * LOCKFILE.owner-PID-START-DIRECTORY   a hard link to the empty lock file
 * </pre>
 *
 * <p>The name is the whole record, so it takes no block and cannot be torn. {@code START} tells processes with one ID
 * apart, and {@code DIRECTORY} is the file identity of the directory, which a copy does not share. A record counts
 * while its process lives and keeps it open. Where open files are not visible, it counts for other processes, and in
 * its own directory. Windows needs no record, because a lock belongs to one handle there.
 */
final class OwnerRecord implements Closeable {
    private static final Path PROC = Path.of("/proc");
    private static final String NAME = "\\.owner-(\\d{1,18})-([0-9a-f]+)-[-0-9a-f]+(\\.tmp)?";
    private static final int START_FIELD = 19; // of /proc/PID/stat, counted from the state

    private final Path file;
    private final FileChannel channel;

    private OwnerRecord(Path file) throws IOException {
        this.file = file;
        channel = DurableFiles.openPrivate(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    /** Records this process, which has locked the file, and deletes stale records. Returns null if none is needed. */
    static @Nullable OwnerRecord write(Path lock) throws IOException {
        if (!isNeeded(lock)) {
            return null;
        }
        for (Path record : records(lock)) {
            if (owner(lock, record, PROC).isEmpty()) {
                Files.deleteIfExists(record);
            }
        }
        Path file = pathOf(lock, ownPid(PROC), PROC);
        try {
            Files.createLink(file, lock); // needs no free inode, unlike a new file
        } catch (FileSystemException e) {
            // without hard links, the constructor creates a file, and reports any other error
        }
        return new OwnerRecord(file);
    }

    /** Returns the ID of a process that holds a lock file, apart from the one in {@code own}. Changes nothing. */
    static OptionalLong findOwner(Path lock, @Nullable OwnerRecord own) throws IOException {
        for (Path record : records(lock)) {
            OptionalLong pid =
                    own != null && record.equals(own.file) ? OptionalLong.empty() : owner(lock, record, PROC);
            if (pid.isPresent()) {
                return pid;
            }
        }
        return OptionalLong.empty();
    }

    private static boolean isNeeded(Path lock) {
        return lock.getFileSystem().equals(FileSystems.getDefault())
                && lock.getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    private static List<Path> records(Path lock) throws IOException {
        Path folder = lock.resolveSibling("");
        return isNeeded(lock) && Files.isDirectory(folder)
                ? list(folder).stream()
                        .filter(file -> parse(lock, file).matches())
                        .toList()
                : List.of();
    }

    private static Matcher parse(Path lock, Path record) {
        return Pattern.compile(Pattern.quote(String.valueOf(lock.getFileName())) + NAME)
                .matcher(String.valueOf(record.getFileName()));
    }

    /** Returns the record that a process has for a lock file. */
    static Path pathOf(Path lock, long pid, Path proc) throws IOException {
        Path folder = lock.resolveSibling("");
        String directory = Long.toHexString((Long) Files.getAttribute(folder, "unix:dev")) + "-"
                + Long.toHexString((Long) Files.getAttribute(folder, "unix:ino"));
        // etcd ignores this suffix in the WAL's directory. Elsewhere it would only attract cleanup jobs.
        String suffix = lock.toString().endsWith(".tmp") ? ".tmp" : "";
        return lock.resolveSibling(
                lock.getFileName() + ".owner-" + pid + "-" + startOf(pid, proc) + "-" + directory + suffix);
    }

    /** Returns the ID of the process in a record; empty if the record is stale. */
    static OptionalLong owner(Path lock, Path record, Path proc) throws IOException {
        Matcher name = parse(lock, record);
        long pid = name.matches() ? Long.parseLong(name.group(1)) : 0;
        String start = startOf(pid, proc);
        if (start.equals("0") || !start.equals(name.group(2))) {
            return OptionalLong.empty();
        }
        boolean held;
        try {
            held = hasOpen(proc.resolve(pid + "/fd"), record);
        } catch (NoSuchFileException | AccessDeniedException e) { // not Linux, or another user's process
            held = pid != ownPid(proc) && record.equals(pathOf(lock, pid, proc)); // the JVM knows its own locks
        }
        return held ? OptionalLong.of(pid) : OptionalLong.empty();
    }

    private static boolean hasOpen(Path descriptors, Path record) throws IOException {
        for (Path descriptor : list(descriptors)) {
            try { // the name comes first, because another file may be on a mount that hangs
                if (Files.readSymbolicLink(descriptor).endsWith(record.getFileName())
                        && Files.isSameFile(descriptor, record)) {
                    return true;
                }
            } catch (NoSuchFileException e) {
                // closed or deleted meanwhile
            }
        }
        return false;
    }

    /** Returns this process's ID in {@code /proc}, which may belong to an outer PID namespace. */
    private static long ownPid(Path proc) throws IOException {
        Path self = proc.resolve("self");
        return Files.exists(self)
                ? Long.parseLong(Files.readSymbolicLink(self).toString())
                : ProcessHandle.current().pid();
    }

    /**
     * Returns when a process has started, in hexadecimal; 0 if it has ended, is a zombie or is hidden. On Linux, that
     * is the boot ID and the ticks since the boot, because Java's start time moves with the wall clock there.
     */
    private static String startOf(long pid, Path proc) throws IOException {
        if (!Files.exists(proc.resolve("self/stat"))) {
            return ProcessHandle.of(pid)
                    .map(ProcessHandle::info)
                    .filter(info -> info.command().isPresent()) // a zombie has none
                    .flatMap(ProcessHandle.Info::startInstant)
                    .map(start -> Long.toHexString(start.toEpochMilli()))
                    .orElse("0");
        }
        String stat = readIfVisible(proc.resolve(pid + "/stat"));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ");
        if (fields.length <= START_FIELD || fields[0].equals("Z") || fields[0].equals("X")) {
            return "0";
        }
        String boot = readIfVisible(proc.resolve("sys/kernel/random/boot_id"));
        return boot.strip().replace("-", "") + Long.toHexString(Long.parseUnsignedLong(fields[START_FIELD]));
    }

    private static String readIfVisible(Path file) throws IOException {
        try {
            return Files.readString(file, StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            if (Files.isReadable(file)) {
                throw e; // a lack of descriptors does not show that a process has ended
            }
            return "";
        }
    }

    private static List<Path> list(Path folder) throws IOException {
        List<Path> files = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(folder)) {
            entries.forEach(files::add);
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
        return files;
    }

    @Override
    public void close() throws IOException {
        channel.close();
        Files.deleteIfExists(file);
    }
}
