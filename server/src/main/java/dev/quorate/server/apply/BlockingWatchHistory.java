/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.apply;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.mvcc.ChangeVisitor;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.StoreReplacedException;
import dev.quorate.watch.WatchHistory;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * History of keys for watches. While the store is being replaced by a snapshot, reads block. Only the watch dispatcher
 * may use it, since blocking it holds up no other work.
 */
@API(status = API.Status.INTERNAL)
public final class BlockingWatchHistory implements WatchHistory {
    private final MvccStore store;
    private final WatchHistory history;

    public BlockingWatchHistory(MvccStore store) {
        this.store = store;
        this.history = WatchHistory.of(store);
    }

    @Override
    public long revision() {
        return history.revision();
    }

    @Override
    public long compactRevision() {
        return history.compactRevision();
    }

    @Override
    public void changes(long fromMain, long toMain, ChangeVisitor visitor) {
        blockWhileReplaced(() -> {
            history.changes(fromMain, toMain, visitor);
            return true;
        });
    }

    @Override
    public @Nullable Bytes recordAt(Bytes key, long main) {
        return this.<@Nullable Bytes>blockWhileReplaced(() -> history.recordAt(key, main));
    }

    private <T extends @Nullable Object> T blockWhileReplaced(Supplier<T> read) {
        while (true) {
            try {
                return read.get();
            } catch (StoreReplacedException e) {
                store.whenReadable().join();
            }
        }
    }
}
