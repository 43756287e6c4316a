/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.text.FailureText;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalSurvey;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.StorageConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DirectoryLock;
import dev.quorate.server.datadir.V2Data;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The data directory of a starting Raft member with a durable engine. The {@link EngineSwap}, the autopilot and the
 * {@link StoredMember} use it in turn. Each of them calls {@link #check} first, because the one before may have changed
 * the directory. Confined to the starting thread.
 */
final class StartingDirectory {
    private final StorageConfig config;
    private final DirectoryLock lock;
    private final V2Data v2;

    StartingDirectory(LaunchSettings settings, DirectoryLock lock) {
        this.lock = lock;
        config = settings.config().storage();
        v2 = new V2Data(config, settings.discardsV2Data());
    }

    /** Completes an interrupted replacement of the member, and refuses a directory on which no member may start. */
    void check() {
        DataDir.resumeReplacement(config.dataDir());
        refuseStaleLog();
        v2.checkIfForeign();
    }

    /** Runs the checks that need the open store. */
    void checkStore(StorageReader store) {
        v2.checkIfUnversioned(store);
    }

    /** Opens the directory. It stays locked after the result is closed. */
    DataDir open() {
        return DataDir.open(config.dataDir(), config.walDir().orElse(null), lock);
    }

    /**
     * Refuses a {@code --wal-dir} whose log a migration has replaced by one inside the data directory. The separate log
     * is accepted only if it continues the inner one: Quorate has written it, and its last snapshot is not older.
     */
    private void refuseStaleLog() {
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
