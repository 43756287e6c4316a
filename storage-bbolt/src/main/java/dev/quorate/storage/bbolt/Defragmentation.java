/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the file of an engine by a copy without free pages, while reads and writes continue.
 *
 * <p>Copies a committed version first, and then repeatedly the rows that were committed in the meantime. Once there are
 * few, commits wait until these are copied and the file is replaced. Writes only add to the pending changes and
 * continue even then.
 */
final class Defragmentation {
    /** Etcd gives its temporary files the same prefix. */
    private static final String COPY = BboltEngine.FILE + ".tmp.quorate";

    private static final int KEYS_MAX = 2000;
    private static final int ROUNDS_MAX = 20;

    private final BboltEngine engine;
    private final Disk disk;
    private final Path copy;
    private volatile boolean canceled;

    Defragmentation(BboltEngine engine, Disk disk, Path file) {
        this.engine = engine;
        this.disk = disk;
        this.copy = file.resolveSibling(COPY);
    }

    /** Creates a store with empty buckets. The file appears when it is complete. */
    static void create(Disk disk, Path file, List<Bytes> names) {
        Path copy = file.resolveSibling(COPY);
        Map<Bytes, Rows> buckets = new HashMap<>();
        for (Bytes name : names) {
            if (!name.isEmpty()) {
                buckets.put(name, NoRows.INSTANCE);
            }
        }
        try (Store store = Store.create(disk, copy, names, 0)) {
            store.commit(buckets, 0, false);
            disk.replace(copy, file);
        } catch (IOException e) {
            throw new StorageException("cannot create the store " + file + ": " + FailureText.of(e), e);
        }
    }

    private enum NoRows implements Rows {
        INSTANCE;

        @Override
        public boolean next() {
            return false;
        }

        @Override
        public Bytes key() {
            throw new IllegalStateException("there is no row");
        }

        @Override
        public Bytes value() {
            throw new IllegalStateException("there is no row");
        }
    }

    /** Returns all rows of a version by bucket. */
    static Map<Bytes, Rows> allRows(Version version) {
        Map<Bytes, Rows> rows = new HashMap<>();
        version.buckets()
                .forEach((name, root) -> rows.put(name, new TreeRows(version, root, Bytes.EMPTY, null, false)));
        return rows;
    }

    synchronized void run() {
        checkNotCanceled();
        Store target = engine.createStore(copy);
        boolean replaced = false;
        try {
            Version first = engine.startCopy();
            copy(target, first, allRows(first));
            for (int round = 1; !replaced; round++) {
                int keysMax = round < ROUNDS_MAX ? KEYS_MAX : Integer.MAX_VALUE;
                BboltEngine.Catchup next = engine.catchUp(target, copy, keysMax);
                if (next == null) {
                    replaced = true;
                } else {
                    copy(target, next.version(), next.keys().rowsOf(next.version()));
                }
            }
        } finally {
            if (!replaced) {
                engine.endCopy();
                discard(target);
            }
        }
    }

    /** Copies rows of a pinned version, and unpins it. */
    private void copy(Store target, Version version, Map<Bytes, Rows> rows) {
        try {
            Map<Bytes, Rows> cancelable = new HashMap<>();
            rows.forEach((bucket, all) -> cancelable.put(bucket, new CancelableRows(all)));
            target.commit(cancelable, version.mark(), false);
        } finally {
            version.pins().remove(0);
        }
    }

    /** Ends a running defragmentation, waits until its copy is deleted, and refuses later ones. */
    void cancel() {
        canceled = true;
        synchronized (this) {
            return; // the monitor is free after the run has ended
        }
    }

    private void checkNotCanceled() {
        if (canceled) {
            throw new IllegalStateException("the store is closed");
        }
    }

    private final class CancelableRows implements Rows {
        private final Rows rows;

        CancelableRows(Rows rows) {
            this.rows = rows;
        }

        @Override
        public boolean next() {
            checkNotCanceled();
            return rows.next();
        }

        @Override
        public Bytes key() {
            return rows.key();
        }

        @Override
        public @Nullable Bytes value() {
            return rows.value();
        }
    }

    /** Deletes the copy that a crash has left. */
    void deleteLeftCopy() {
        try {
            if (disk.exists(copy)) {
                disk.delete(copy);
            }
        } catch (IOException e) {
            throw new StorageException("cannot delete " + copy, e);
        }
    }

    private void discard(Store target) {
        try {
            target.close();
            disk.delete(copy);
        } catch (IOException e) {
            throw new StorageException("cannot delete " + copy, e);
        }
    }
}
