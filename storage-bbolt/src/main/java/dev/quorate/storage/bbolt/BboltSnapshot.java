/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageSnapshot;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** A {@link View} whose version stays pinned until it is closed. */
final class BboltSnapshot implements StorageSnapshot {
    private final BboltEngine engine;
    private final View view;
    private final int counter;
    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * Creates the snapshot.
     *
     * @param view the view; its version is pinned
     * @param counter the counter with which it was pinned
     */
    BboltSnapshot(BboltEngine engine, View view, int counter) {
        this.engine = engine;
        this.view = view;
        this.counter = counter;
    }

    private void check(Bucket bucket) {
        engine.checkOpen();
        engine.checkBucket(bucket);
        if (closed.get()) {
            throw new IllegalStateException("the snapshot is closed");
        }
    }

    @Override
    public @Nullable Bytes get(Bucket bucket, Bytes key) {
        check(bucket);
        return view.get(bucket, key);
    }

    @Override
    public int read(Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] into, int intoOffset) {
        check(bucket);
        return view.read(bucket, key, keyOffset, keyLength, into, intoOffset);
    }

    @Override
    public Cursor scan(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        check(bucket);
        return new ExistingRows(view.scan(bucket, from, to, reverse), () -> {});
    }

    /** Returns a cursor that closes this snapshot. */
    Cursor scanAndClose(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        check(bucket);
        return new ExistingRows(view.scan(bucket, from, to, reverse), this::close);
    }

    @Override
    public long mark() {
        return view.mark();
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            view.version().pins().remove(counter);
        }
    }

    /** Skips deleted rows. */
    private final class ExistingRows implements Cursor {
        private final Rows rows;
        private final Runnable onClose;
        private boolean ended;
        private Bytes value = Bytes.EMPTY;

        ExistingRows(Rows rows, Runnable onClose) {
            this.rows = rows;
            this.onClose = onClose;
        }

        @Override
        public boolean next() {
            engine.checkOpen();
            while (!ended) {
                if (closed.get()) {
                    throw new IllegalStateException("the snapshot is closed");
                }
                if (!rows.next()) {
                    ended = true;
                    return false;
                }
                Bytes found = rows.value();
                if (found != null) {
                    value = found;
                    return true;
                }
            }
            return false;
        }

        @Override
        public Bytes key() {
            return rows.key();
        }

        @Override
        public Bytes value() {
            return value;
        }

        @Override
        public void close() {
            onClose.run();
        }
    }
}
