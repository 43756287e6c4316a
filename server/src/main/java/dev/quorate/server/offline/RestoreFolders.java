/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.files.DurableFiles;
import dev.quorate.log.Logs;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.server.datadir.DataDir;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The directories that a restore writes.
 *
 * <pre>
 * DATA/restoring.tmp/member/   the new member while it is written
 * WAL/restored-for.tmp         path of DATA, in a separate log directory; written before the log
 * </pre>
 *
 * <p>The rename of the member to {@code DATA/member} is the commit point. Until then, no member starts on the
 * directory, and the next restore deletes the files of this one.
 */
final class RestoreFolders {
    private static final Logger LOG = Logs.of(RestoreFolders.class);
    private static final String MEMBER = "member";
    private static final String NOTE = "restored-for.tmp";

    private final Path data;
    private final Path aside;
    private final @Nullable Path wal;
    private final List<Path> created = new ArrayList<>(); // each is followed by its new parents

    RestoreFolders(Path dataDir, @Nullable Path walDir) {
        Path separateWal = walDir == null ? null : withoutParentSteps(walDir);
        this.data = withoutParentSteps(dataDir);
        this.aside = DataDir.restoredMember(data);
        boolean usual = separateWal == null
                || absolute(separateWal).equals(absolute(data.resolve(MEMBER).resolve("wal")));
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
        try {
            return absolute((Files.exists(base) ? base.toRealPath() : base).resolve(name));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot resolve " + path, e);
        }
    }

    Path data() {
        return data;
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    /** Returns the directory of the log; null if it is in the usual place. */
    @Nullable
    Path wal() {
        return wal;
    }

    /**
     * Checks that the directories hold at most the files of a restore that has not finished. Changes nothing.
     *
     * @throws IllegalArgumentException if they hold other files
     * @throws dev.quorate.server.boot.BootException if that restore still runs
     */
    void check() {
        String notEmpty = "data-dir \"" + data + "\" not empty or could not be read"; // same text as etcd
        Path log = wal;
        if (log != null && absolute(log).startsWith(absolute(data.resolve(MEMBER)))) {
            throw new IllegalArgumentException("wal-dir \"" + log + "\" is in " + data.resolve(MEMBER)
                    + ", which the restore creates: choose another one");
        }
        try {
            for (Path entry : entries(data)) {
                boolean ofLog = log != null
                        && (absolute(log).startsWith(absolute(entry))
                                || absolute(log).equals(absolute(data)));
                if (!entry.equals(aside) && !(ofLog && Files.exists(aside) && !entry.endsWith(MEMBER))) {
                    throw new IllegalArgumentException(notEmpty);
                }
            }
            DataDir.openReadOnly(aside, log).close();
            if (log != null && Files.exists(log) && !isLeftOver(log)) {
                throw new IllegalArgumentException("wal-dir \"" + log + "\" exists");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(notEmpty, e);
        }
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
        Path note = log.resolve(NOTE);
        Path lock = log.resolve(DataDir.LOG_LOCK);
        if (!Files.exists(aside)) {
            return entries(log).equals(List.of(lock));
        } else if (!Files.isRegularFile(note)
                || !Files.readString(note).equals(absolute(data).toString())) {
            // The restore has ended before it wrote the note, or while it cleaned up.
            List<Path> own = List.of(absolute(lock), absolute(DurableFiles.temporary(note)), absolute(aside));
            return entries(log).stream().map(RestoreFolders::absolute).allMatch(own::contains);
        }
        try {
            return Wal.read(log, Long.MAX_VALUE, 0)
                    .map(content -> content.state().term() <= NewCluster.TERM)
                    .orElse(true);
        } catch (WalDamagedException e) {
            return false;
        }
    }

    /** Deletes the files of an earlier restore, and returns the locked directory of the new member. */
    DataDir begin() throws IOException {
        noteMissing(data);
        Path log = wal;
        if (log != null) {
            noteMissing(log);
        }
        DurableFiles.createPrivateDirectories(aside);
        DataDir made = DataDir.open(aside, log);
        try {
            made.clear();
            if (log != null) {
                DurableFiles.write(log.resolve(NOTE), absolute(data).toString().getBytes(StandardCharsets.UTF_8));
            }
            return made;
        } catch (IOException | RuntimeException e) {
            made.close();
            throw e;
        }
    }

    private void noteMissing(Path folder) {
        for (Path each = absolute(folder);
                each != null && Files.notExists(each, LinkOption.NOFOLLOW_LINKS);
                each = each.getParent()) {
            created.add(each);
        }
    }

    /** Makes the new member that of the data directory. It must be durable and closed. */
    void commit() throws IOException {
        DurableFiles.syncDirectory(aside.resolve(MEMBER));
        DurableFiles.replace(aside.resolve(MEMBER), data.resolve(MEMBER));
    }

    /** Deletes the temporary files, and the log and new directories of a restore that was not committed. */
    void end() {
        Path log = wal;
        try {
            if (log != null && !Files.exists(data.resolve(MEMBER))) {
                deleteLog(log);
            } else if (log != null) {
                Files.deleteIfExists(log.resolve(NOTE));
            }
            DurableFiles.deleteTree(aside);
            for (Path folder : created) {
                if (Files.isDirectory(folder) && entries(folder).isEmpty()) {
                    Files.delete(folder);
                }
            }
        } catch (IOException e) {
            LOG.atWarn().setCause(e).addKeyValue("path", aside).log("failed to delete the files of the restore");
        }
    }

    private static void deleteLog(Path log) throws IOException {
        if (!Files.isDirectory(log)) {
            return;
        }
        for (Path file : entries(log)) {
            String name = String.valueOf(file.getFileName());
            if (Files.isRegularFile(file) && (name.endsWith(".wal") || name.endsWith(".tmp")) && !name.equals(NOTE)) {
                Files.delete(file);
            }
        }
        Files.deleteIfExists(log.resolve(NOTE)); // last, because the next restore needs it if the log stays
        if (entries(log).isEmpty() && !Files.isSymbolicLink(log)) {
            Files.delete(log);
        }
    }
}
