/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.files.DurableFiles;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalDamagedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Replaces the WAL and the record of the autopilot together, for a forced recovery.
 *
 * <p>This class deletes the files of the old WAL. It does so only while {@code recovered} exists. That directory gets
 * its name by one rename, after the new WAL and the new record are durable in it, and the new WAL is known to fit. It
 * stays complete until both are in place, and each startup repeats the installation while it exists. After an
 * interruption, the member therefore starts with both old or both new.
 *
 * <p>The files are copied, because {@code member/wal} may be a mount point or a link to another disk.
 *
 * <pre>
 * DATA/member/recovered.tmp/   the new files while they are written, or after their installation
 * DATA/member/recovered/       the new files, complete
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class RecoveredLog {
    private static final String WRITING = "recovered.tmp";
    private static final String COMPLETE = "recovered";
    private static final String WAL = "wal";

    private RecoveredLog() {}

    /** Returns an empty directory for the new files. */
    public static Path create(Path member) throws IOException {
        DurableFiles.deleteTree(member.resolve(WRITING));
        DurableFiles.createPrivateDirectories(member.resolve(WRITING));
        return member.resolve(WRITING);
    }

    /** Decides for the new files, which must be durable and closed. Fails if they could not be installed. */
    public static void commit(Path member) throws IOException {
        Path wal = member.resolve(WAL);
        long missing = bytes(member.resolve(WRITING).resolve(WAL)) - bytes(wal);
        if (!Files.isWritable(wal) || missing > DurableFiles.freeBytes(wal)) {
            throw new IOException(wal + " is read-only or too small for the new log, and the old log is unchanged");
        }
        DurableFiles.replace(member.resolve(WRITING), member.resolve(COMPLETE));
    }

    /** Returns the directory in which the WAL that counts is now. Changes nothing. */
    public static Path wal(Path member) {
        Path recovered = member.resolve(COMPLETE).resolve(WAL);
        return Files.exists(recovered) ? recovered : member.resolve(WAL);
    }

    /** Puts committed files into place, if there are any. The caller has locked the member and its WAL. */
    public static void install(Path member) throws IOException {
        Path complete = member.resolve(COMPLETE);
        DurableFiles.deleteTree(member.resolve(WRITING));
        if (Files.exists(complete)) {
            Path wal = complete.resolve(WAL); // an earlier release may have moved it already
            if (Files.exists(wal) && Wal.read(wal, Long.MAX_VALUE, 0).isEmpty()) {
                throw new WalDamagedException(wal.toString(), 0, "the log of the forced recovery is missing");
            }
            for (String name : StoreFolders.suffixes(complete, "")) {
                if (name.equals(WAL)) {
                    replaceSegments(wal, member.resolve(WAL));
                } else {
                    DurableFiles.replace(complete.resolve(name), member.resolve(name));
                }
            }
            DurableFiles.replace(complete, member.resolve(WRITING));
            DurableFiles.deleteTree(member.resolve(WRITING));
        }
    }

    private static void replaceSegments(Path source, Path target) throws IOException {
        DurableFiles.createPrivateDirectories(target);
        for (String name : segments(target)) {
            Files.delete(target.resolve(name));
        }
        for (String name : segments(source)) {
            DurableFiles.write(target.resolve(name), out -> Files.copy(source.resolve(name), out));
        }
    }

    private static List<String> segments(Path wal) throws IOException {
        return StoreFolders.suffixes(wal, "").stream()
                .filter(name -> name.endsWith(".wal"))
                .toList();
    }

    private static long bytes(Path wal) throws IOException {
        long sum = 0;
        for (String name : segments(wal)) {
            sum += Files.size(wal.resolve(name));
        }
        return sum;
    }
}
