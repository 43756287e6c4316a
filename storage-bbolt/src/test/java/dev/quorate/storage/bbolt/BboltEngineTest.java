/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.contract.DurableStorageEngineContract;
import java.nio.file.Path;
import java.util.List;

final class BboltEngineTest extends DurableStorageEngineContract {
    /**
     * A damaged meta page looks like one that a crash has torn. The store then has the state of the commit before: the
     * member replays the log from there.
     */
    @Override
    protected boolean readsAhead() {
        return true;
    }

    @Override
    protected long oldestAfterChangedByte(long last) {
        return last - 100;
    }

    @Override
    protected StorageEngineProvider provider() {
        return new BboltEngineProvider();
    }

    @Override
    protected List<Path> vitalFiles() {
        return List.of(directory().resolve(BboltEngine.FILE));
    }

    @Override
    protected boolean keepsStamps() {
        return true;
    }
}
