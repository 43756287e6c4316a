/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.storage.StorageReader;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DirectoryLock;
import dev.quorate.server.datadir.StaleLog;
import dev.quorate.server.datadir.V2Data;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The data directory of a starting Raft member with a durable engine. The {@link EngineSwap}, the autopilot and the
 * {@link StoredMember} use it in turn. Each of them calls {@link #check} first, because the one before may have changed
 * the directory. Confined to the starting thread.
 */
final class StartingDirectory {
    private final MemberConfig config;
    private final DirectoryLock lock;
    private final V2Data v2;

    StartingDirectory(LaunchSettings settings, DirectoryLock lock) {
        this.lock = lock;
        config = settings.config();
        v2 = new V2Data(config);
    }

    /** Completes an interrupted replacement of the member, and refuses a directory on which no member may start. */
    void check() {
        DataDir.resumeReplacement(config.get(Flags.DATA_DIR));
        refuseEmptyBesideData(config.get(Flags.DATA_DIR));
        StaleLog.refuse(config.get(Flags.DATA_DIR), config.get(Flags.WAL_DIR).orElse(null));
        v2.checkIfForeign();
    }

    private void refuseEmptyBesideData(Path data) {
        Path wal = data.resolve("wal").toAbsolutePath().normalize();
        Path kept = DataDir.keptMember(data);
        // The autopilot moves the member away before it creates the next one.
        if (DataDir.holdsMember(data)
                || Files.exists(data.resolve("member.removed"))
                || Files.exists(data.resolve("member.retained"))) {
            return;
        } else if (Files.exists(kept)) {
            throw new BootException("data dir " + data + " has no member, but " + kept + " holds the data from before a"
                    + " migration. To finish the rollback, rename it to " + data.resolve("member")
                    + ", and then start etcd or"
                    + " migrate again. To start empty, move it away");
        } else if (Files.isDirectory(data.resolve("snap"))
                && Files.isDirectory(wal)
                && !config.get(Flags.WAL_DIR)
                        .map(own -> own.toAbsolutePath().normalize())
                        .equals(Optional.of(wal))) {
            throw new BootException(
                    "data dir " + data + " contains snap and wal, so it is the directory member of another"
                            + " data dir, and this member would start empty in it. Set data-dir to its parent; if it is a copy,"
                            + " first rename it to member");
        }
    }

    /** Runs the checks that need the open store. */
    void checkStore(StorageReader store) {
        v2.checkIfUnversioned(store);
    }

    /** Opens the directory. It stays locked after the result is closed. */
    DataDir open() {
        return DataDir.open(
                config.get(Flags.DATA_DIR), config.get(Flags.WAL_DIR).orElse(null), lock);
    }
}
