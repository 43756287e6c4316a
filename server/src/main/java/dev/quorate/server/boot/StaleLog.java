/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.text.FailureText;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalSurvey;
import dev.quorate.server.config.StorageConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Refuses a {@code --wal-dir} whose log a migration has replaced by one inside the data directory. */
final class StaleLog {
    private StaleLog() {}

    /**
     * Checks a member that has a log in both places. The separate log is accepted only if it continues the inner one:
     * Quorate has written it, and its last snapshot is not older.
     */
    static void check(StorageConfig config) {
        Path inner = config.dataDir().resolve("member").resolve("wal");
        Path separate = config.walDir().orElse(inner);
        if (separate.equals(inner) || new WalSurvey(inner).isEmpty()) {
            return;
        }
        WalSurvey log = new WalSurvey(separate);
        if (log.isEmpty() || isSame(inner, separate)) {
            return;
        }
        if (!log.endsWithOwnRecord() || snapshotIndex(separate) < snapshotIndex(inner)) {
            throw new BootException("both " + inner + " and --wal-dir " + separate + " hold a log. After"
                    + " \"quoratectl migrate\", the first one is current: start without --wal-dir, or move its files"
                    + " to an empty --wal-dir. Otherwise remove the log that is outdated");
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
