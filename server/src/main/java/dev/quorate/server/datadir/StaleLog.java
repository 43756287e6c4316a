/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.text.FailureText;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalSurvey;
import dev.quorate.server.boot.BootException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Checks a member that has a log both inside and outside its data directory, before either is applied. */
@API(status = API.Status.INTERNAL)
public final class StaleLog {
    private StaleLog() {}

    /**
     * Refuses a {@code --wal-dir} whose log a migration has replaced by one inside the data directory. The separate log
     * is accepted only if it continues the inner one: Quorate has written it, and its last snapshot is not older.
     */
    public static void refuse(Path data, @Nullable Path separate) {
        Path inner = data.resolve("member").resolve("wal");
        if (separate == null || separate.equals(inner) || new WalSurvey(inner).isEmpty()) {
            return;
        }
        WalSurvey log = new WalSurvey(separate);
        if (log.isEmpty() || isSame(inner, separate)) {
            return;
        }
        if (!log.endsWithOwnRecord() || snapshotIndex(separate) < snapshotIndex(inner)) {
            throw new BootException("both " + inner + " and --wal-dir " + separate + " hold a log. After"
                    + " \"quoratectl migrate\", the first one is current: start without --wal-dir, or move its files"
                    + " to an empty --wal-dir. Otherwise move the outdated log aside");
        }
    }

    private static long snapshotIndex(Path log) {
        return Wal.read(log, Long.MAX_VALUE, 0)
                .map(content -> content.snapshot().index())
                .orElse(0L);
    }

    private static boolean isSame(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException e) {
            throw new BootException("cannot read " + other + ": " + FailureText.of(e), e);
        }
    }
}
