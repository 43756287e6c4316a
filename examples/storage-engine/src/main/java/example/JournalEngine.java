/* SPDX-License-Identifier: Apache-2.0 */
package example;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.WriteBatch;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Serves reads from immutable {@link Rows}, and appends each batch to a {@link Journal}. */
final class JournalEngine implements StorageEngine {
    private static final int RECORD_BYTES = 1 << 20;
    private static final long WASTE_BYTES_MIN = 8 << 20;

    private interface Action {
        void run() throws IOException;
    }

    private final Path file;
    private final List<Bucket> buckets;
    private final boolean readOnly;
    private @Nullable StoreLock lock; // guarded by this, like the next two fields
    private @Nullable Journal journal;
    private boolean failed;
    private volatile Rows rows = new Rows(null, 0, 0, this::requireOpen);
    private volatile long durableMark;
    private volatile long fileBytes;
    private volatile boolean closed;

    JournalEngine(Path directory, List<Bucket> buckets, boolean readOnly) {
        this.file = directory.resolve("journal");
        this.buckets = List.copyOf(buckets);
        this.readOnly = readOnly;
        try {
            lock = new StoreLock(directory, readOnly);
            if (readOnly || !Files.notExists(file)) {
                journal = new Journal(file, readOnly);
                journal.replay(changes -> rows = rows.apply(changes));
            } else {
                Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
                rewrite();
            }
            fileBytes = journal().size();
            durableMark = rows.mark();
        } catch (IOException e) {
            closeFiles();
            throw new StorageException("cannot open " + file + ": " + e.getMessage(), e);
        }
    }

    private Journal journal() {
        return Objects.requireNonNull(journal);
    }

    private void requireOpen() {
        if (closed) {
            throw new IllegalStateException("the engine is closed");
        }
    }

    private synchronized void change(Action action) {
        requireOpen();
        if (readOnly) {
            throw new IllegalStateException("the engine is read-only");
        } else if (failed) {
            throw new StorageException("an earlier write to " + file + " has failed", null);
        }
        try {
            failed = true; // stays so after any exception
            action.run();
            fileBytes = journal().size();
            failed = false;
        } catch (IOException e) {
            throw new StorageException("cannot write " + file + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void write(WriteBatch batch, long mark) {
        Changes changes = new Changes(mark);
        batch.forEach(new WriteBatch.Visitor() {
            @Override
            public void put(
                    Bucket bucket, byte[] data, int keyOffset, int keyLength, int valueOffset, int valueLength) {
                changes.add(key(bucket, data, keyOffset, keyLength), Bytes.wrap(data, valueOffset, valueLength));
            }

            @Override
            public void delete(Bucket bucket, byte[] data, int keyOffset, int keyLength) {
                changes.add(key(bucket, data, keyOffset, keyLength), null);
            }
        });
        requireOpen();
        if (mark < rows.mark()) {
            throw new IllegalArgumentException("the mark " + mark + " is below " + rows.mark());
        }
        change(() -> {
            byte[] record = changes.toArray();
            journal().append(record);
            rows = rows.apply(record);
        });
    }

    private Bytes key(Bucket bucket, byte[] data, int offset, int length) {
        if (!buckets.contains(bucket)) {
            throw new IllegalArgumentException("the bucket " + bucket.name() + " is unknown");
        }
        return Rows.key(bucket, Bytes.wrap(data, offset, length));
    }

    @Override
    public void flush() {
        requireOpen();
        if (!readOnly) {
            change(() -> {
                if (fileBytes > 3 * rows.bytes() + WASTE_BYTES_MIN) {
                    rewrite();
                } else {
                    journal().sync();
                    durableMark = rows.mark();
                }
            });
        }
    }

    @Override
    public void compact() {
        change(this::rewrite);
    }

    /**
     * Replaces the journal by one with only the live rows. Writes wait meanwhile, which a large store cannot afford.
     */
    private void rewrite() throws IOException {
        Path next = file.resolveSibling("journal.new");
        Files.deleteIfExists(next);
        try (Journal former = journal) {
            journal = new Journal(next, false);
            Changes changes = new Changes(rows.mark());
            for (Tree row = Tree.nearest(rows.root(), Bytes.EMPTY, false, false);
                    row != null;
                    row = Tree.nearest(rows.root(), row.key(), false, true)) {
                changes.add(row.key(), row.value());
                if (changes.size() > RECORD_BYTES) {
                    journal.append(changes.toArray());
                    changes = new Changes(rows.mark());
                }
            }
            journal.append(changes.toArray());
            journal.sync();
            Journal.rename(next, file);
            durableMark = rows.mark();
        }
    }

    @Override
    public @Nullable Bytes get(Bucket bucket, Bytes key) {
        return rows.get(bucket, key);
    }

    @Override
    public int read(Bucket bucket, byte[] key, int keyOffset, int keyLength, byte[] into, int intoOffset) {
        return rows.read(bucket, key, keyOffset, keyLength, into, intoOffset);
    }

    @Override
    public Cursor scan(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        return rows.scan(bucket, from, to, reverse);
    }

    @Override
    public StorageSnapshot snapshot() {
        requireOpen();
        return rows;
    }

    @Override
    public long durableMark() {
        return durableMark;
    }

    @Override
    public long sizeInUse() {
        return rows.bytes();
    }

    @Override
    public long sizeOnDisk() {
        return Math.max(rows.bytes(), fileBytes);
    }

    @Override
    public synchronized void close() {
        try {
            if (!closed && !failed) {
                flush();
            }
        } finally {
            closeFiles();
        }
    }

    private void closeFiles() {
        closed = true;
        try (Closeable second = lock;
                Closeable first = journal) {
            lock = null;
            journal = null;
        } catch (IOException e) {
            throw new StorageException("cannot close " + file + ": " + e.getMessage(), e);
        }
    }
}
