/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apiguardian.api.API;

/**
 * Replaces the WAL and the record of the autopilot together, for a forced recovery. After an interruption, the member
 * starts with both old or both new.
 *
 * <pre>
 * DATA/member/recovered.tmp/   the new files while they are written
 * DATA/member/recovered/       complete; each entry replaces the one of its name in member
 * </pre>
 */
@API(status = API.Status.INTERNAL)
public final class RecoveredLog {
    private static final String WRITING = "recovered.tmp";
    private static final String COMPLETE = "recovered";

    private RecoveredLog() {}

    /** Returns an empty directory for the new files. */
    public static Path create(Path member) throws IOException {
        DurableFiles.deleteTree(member.resolve(WRITING));
        DurableFiles.createPrivateDirectories(member.resolve(WRITING));
        return member.resolve(WRITING);
    }

    /** Decides for the new files, which must be durable and closed. */
    public static void commit(Path member) throws IOException {
        DurableFiles.replace(member.resolve(WRITING), member.resolve(COMPLETE));
    }

    /** Moves committed files into place, if there are any. The caller has locked the member, but not its WAL. */
    public static void install(Path member) throws IOException {
        Path complete = member.resolve(COMPLETE);
        if (Files.exists(complete)) {
            for (String name : StoreFolders.suffixes(complete, "")) {
                DurableFiles.deleteTree(member.resolve(name));
                DurableFiles.replace(complete.resolve(name), member.resolve(name));
            }
            Files.delete(complete);
        }
    }
}
