/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DirectoryLock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The directories that a restore writes.
 *
 * <pre>
 * DATA/restoring.tmp/moving.lock   locked while the restore writes or deletes files
 * DATA/restoring.tmp/member/       the new member while it is written
 * WAL/restored-for.tmp             path of DATA, in a separate log directory; written before the log
 * </pre>
 *
 * <p>The rename of the member to {@code DATA/member} is the commit point. Until then, no member starts on the
 * directory, and the next restore deletes the files of this one.
 */
final class RestoreFolders {
    private static final Logger LOG = Logs.of(RestoreFolders.class);
    private static final String MEMBER = "member";
    private static final String NOTE = "restored-for.tmp";

    /** The files that a restore creates in the directory of the log before the note: the lock, and the note's draft. */
    private static final Pattern BEFORE_NOTE = Pattern.compile("lock\\.tmp(\\.owner-.*)?|restored-for\\.tmp\\.tmp");

    /** The files that it creates after the note: the first segment, and the spare one. */
    private static final Pattern AFTER_NOTE = Pattern.compile("0{16}-0{16}\\.wal|0\\.tmp");

    private final Path data;
    private final Path aside;
    private final @Nullable Path wal;

    /** Writes a durable member to an empty directory. */
    interface MemberWriter {
        void writeTo(DataDir made) throws IOException;
    }

    RestoreFolders(Path dataDir, @Nullable Path walDir) {
        Path separateWal = walDir == null ? null : withoutParentSteps(walDir);
        this.data = withoutParentSteps(dataDir);
        this.aside = DataDir.restoredMember(data);
        boolean usual = separateWal == null
                || withoutLinks(separateWal)
                        .equals(withoutLinks(data.resolve(MEMBER).resolve("wal")));
        this.wal = usual ? null : separateWal;
    }

    /** {@code new/../wal} does not exist until {@code new} does, so the checks would miss the files that it names. */
    private static Path withoutParentSteps(Path path) {
        Path parent = path.getParent();
        Path name = path.getFileName();
        if (parent == null || name == null) {
            return path;
        }
        Path base = withoutParentSteps(parent);
        if (name.toString().equals(".")) {
            return base;
        } else if (!name.toString().equals("..")) {
            return base.resolve(name);
        }
        return absolute(withoutLinks(base).resolve(name));
    }

    /** Returns the real path, as far as it exists. */
    private static Path withoutLinks(Path path) {
        Path parent = path.toAbsolutePath().getParent();
        Path name = path.getFileName();
        try {
            return Files.exists(path) || parent == null || name == null
                    ? path.toRealPath()
                    : withoutLinks(parent).resolve(name);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot resolve " + path, e);
        }
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    /**
     * Checks that the directories hold at most the files of a restore that has not finished. Changes nothing.
     *
     * @throws IllegalArgumentException if they hold other files
     * @throws dev.quorate.server.boot.BootException if that restore still runs
     */
    void check() {
        Path log = wal;
        try {
            checkData();
            DataDir.openReadOnly(aside, log).close();
            if (log != null && Files.exists(log) && !isLeftOver(log)) {
                throw exists(log);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(notEmpty(), e);
        }
    }

    private void checkData() throws IOException {
        Path log = wal == null ? null : withoutLinks(wal);
        for (Path folder : List.of(data.resolve(MEMBER), aside)) {
            if (log != null && log.startsWith(withoutLinks(folder))) {
                throw new IllegalArgumentException(
                        "wal-dir \"" + wal + "\" is in " + folder + ", which the restore creates: choose another one");
            }
        }
        for (Path entry : entries(data)) {
            boolean ofLog = log != null && (log.startsWith(withoutLinks(entry)) || log.equals(withoutLinks(data)));
            if (!entry.equals(aside) && !(ofLog && Files.exists(aside) && !entry.endsWith(MEMBER))) {
                throw new IllegalArgumentException(notEmpty());
            }
        }
    }

    private String notEmpty() {
        return "data-dir \"" + data + "\" not empty or could not be read"; // same text as etcd
    }

    private static IllegalArgumentException exists(Path log) {
        return new IllegalArgumentException("wal-dir \"" + log + "\" exists");
    }

    private static List<Path> entries(Path folder) throws IOException {
        if (!Files.exists(folder)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.toList();
        }
    }

    /** Returns whether an unfinished restore of this member has created a log directory, and no member has used it. */
    private boolean isLeftOver(Path log) throws IOException {
        if (!Files.isDirectory(log)) {
            return false;
        }
        if (!Files.exists(aside)) {
            return entries(log).equals(List.of(log.resolve(DataDir.LOG_LOCK)));
        }
        Path note = log.resolve(NOTE);
        boolean noted = Files.isRegularFile(note)
                && Files.readString(note).equals(absolute(data).toString());
        for (Path entry : entries(log)) {
            boolean own = matches(BEFORE_NOTE, entry) || (noted && (entry.equals(note) || matches(AFTER_NOTE, entry)));
            if (!own && !leadsOnlyToRestore(entry)) {
                return false;
            }
        }
        try {
            return Wal.read(log, Long.MAX_VALUE, 0)
                    .map(content -> content.state().term() <= NewCluster.TERM)
                    .orElse(true);
        } catch (WalDamagedException e) {
            return false;
        }
    }

    /** The directory of the log may contain the data directory. */
    private boolean leadsOnlyToRestore(Path entry) throws IOException {
        Path real = withoutLinks(entry);
        if (Files.isSymbolicLink(entry) || !withoutLinks(aside).startsWith(real)) {
            return false;
        }
        List<Path> inner = entries(entry);
        return real.equals(withoutLinks(aside)) || (inner.size() == 1 && leadsOnlyToRestore(inner.get(0)));
    }

    private static boolean matches(Pattern names, Path file) {
        return names.matcher(String.valueOf(file.getFileName())).matches();
    }

    /**
     * Keeps a member from starting on the directory until a {@link #write} has succeeded. Call {@link #check} first.
     */
    void markUnfinished() {
        try {
            DurableFiles.createPrivateDirectories(aside);
            Ownership.giveNewMember(data, aside, null);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write to data dir " + data, e);
        }
    }

    /** Replaces the files of an earlier restore by a new member, and commits it. A failure deletes the new files. */
    void write(MemberWriter writer) throws IOException {
        check();
        List<Path> own = new ArrayList<>(wal == null ? List.of() : missing(wal));
        own.addAll(missing(aside)); // last, because the next restore needs it if a parent of the log stays
        try (DirectoryLock lock = new DirectoryLock()) {
            DurableFiles.createPrivateDirectories(aside);
            lock.whileMoving(aside, () -> writeLocked(writer, lock));
            own.add(aside); // that of an earlier restore stays until now, so that no member starts without data
        } finally {
            if (wal != null
                    && withoutLinks(wal).startsWith(withoutLinks(data))
                    && Files.exists(wal.resolve(DataDir.LOG_LOCK))
                    && !Files.exists(data.resolve(MEMBER))) {
                own.remove(absolute(aside)); // a failure to lock the log has left its file
            }
            own.forEach(RestoreFolders::deleteIfEmpty);
        }
    }

    /** Returns a directory and its parents, as far as they do not exist. */
    private static List<Path> missing(Path folder) {
        return Stream.iterate(
                        absolute(folder),
                        each -> each != null && Files.notExists(each, LinkOption.NOFOLLOW_LINKS),
                        Path::getParent)
                .toList();
    }

    /** Repeats the checks, because another restore may have ended before this one takes the locks. */
    private void writeLocked(MemberWriter writer, DirectoryLock lock) throws IOException {
        checkData();
        Path log = wal;
        boolean ownsLog = false;
        try {
            try (lock; // Windows renames no directory with an open file
                    DataDir made = DataDir.open(aside, log, lock)) {
                if (log != null && !isLeftOver(log)) {
                    throw exists(log);
                }
                ownsLog = true;
                made.clear();
                if (log != null) {
                    DurableFiles.write(
                            log.resolve(NOTE), absolute(data).toString().getBytes(StandardCharsets.UTF_8));
                }
                writer.writeTo(made);
            }
            Ownership.giveNewMember(data, aside, log);
            DurableFiles.syncDirectory(aside.resolve(MEMBER));
            DurableFiles.replace(aside.resolve(MEMBER), data.resolve(MEMBER));
        } finally {
            cleanUp(ownsLog ? log : null);
        }
    }

    private void cleanUp(@Nullable Path log) {
        try {
            if (log != null && !Files.exists(data.resolve(MEMBER))) {
                deleteLog(log);
            } else if (log != null) {
                Files.deleteIfExists(log.resolve(NOTE));
            }
            DurableFiles.deleteTree(aside.resolve(MEMBER));
        } catch (IOException e) {
            LOG.atWarn().setCause(e).addKeyValue("path", aside).log("failed to delete the files of the restore");
        }
    }

    private static void deleteIfEmpty(Path folder) {
        try {
            if (Files.isDirectory(folder, LinkOption.NOFOLLOW_LINKS)
                    && entries(folder).isEmpty()) {
                Files.delete(folder);
            }
        } catch (IOException e) {
            LOG.atWarn().setCause(e).addKeyValue("path", folder).log("failed to delete the files of the restore");
        }
    }

    private static void deleteLog(Path log) throws IOException {
        if (!Files.isDirectory(log)) {
            return;
        }
        for (Path file : entries(log)) {
            if (matches(BEFORE_NOTE, file) || matches(AFTER_NOTE, file)) {
                Files.delete(file);
            }
        }
        Files.deleteIfExists(log.resolve(NOTE)); // last, because it keeps the restores of other members out
        if (entries(log).isEmpty() && !Files.isSymbolicLink(log)) {
            Files.delete(log);
        }
    }
}
