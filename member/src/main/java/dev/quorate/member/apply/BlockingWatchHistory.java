/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.mvcc.ChangeVisitor;
import dev.quorate.mvcc.Gaps;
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
    private volatile long floor = -1;

    public BlockingWatchHistory(MvccStore store) {
        this.store = store;
        this.history = WatchHistory.of(store);
    }

    /**
     * Treats all revisions so far as compacted, and the next one too, because the log has lost some of them. Returns
     * the revision that watches see until the store has passed it.
     *
     * @param servedRevision counts too, in case the store has already gone back
     */
    public long disown(long servedRevision) {
        long next = Math.max(servedRevision, revision()) + 2;
        floor = next;
        return next;
    }

    @Override
    public long revision() {
        return Math.max(floor, history.revision());
    }

    @Override
    public long compactRevision() {
        // The floor counts as compacted too, or a watch from there would report progress past an undelivered revision.
        return Math.max(floor < 0 ? floor : floor + 1, history.compactRevision());
    }

    @Override
    public Gaps gaps() {
        return history.gaps();
    }

    @Override
    public void changes(long fromMain, long toMain, ChangeVisitor visitor) {
        blockWhileReplaced(() -> {
            if (fromMain <= floor) {
                throw EtcdError.COMPACTED.exception();
            }
            history.changes(fromMain, toMain, visitor);
            return true;
        });
    }

    @Override
    public @Nullable Bytes recordAt(Bytes key, long main) {
        return this.<@Nullable Bytes>blockWhileReplaced(() -> main < floor ? null : history.recordAt(key, main));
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
