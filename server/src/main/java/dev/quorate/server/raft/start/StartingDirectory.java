/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.storage.StorageReader;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.StorageConfig;
import dev.quorate.server.datadir.DataDir;
import dev.quorate.server.datadir.DirectoryLock;
import dev.quorate.server.datadir.StaleLog;
import dev.quorate.server.datadir.V2Data;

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
        StaleLog.refuse(config.dataDir(), config.walDir().orElse(null));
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
}
