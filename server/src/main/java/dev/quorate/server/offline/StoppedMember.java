/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalDamagedException;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.Commands;
import dev.quorate.server.boot.DataDir;
import dev.quorate.server.boot.StorageEngines;
import dev.quorate.server.transfer.StoreReplacement;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.apiguardian.api.API;

/**
 * Store of a stopped member, in a data directory of Quorate or etcd. Holds the locks of the directory. Not thread-safe.
 */
@API(status = API.Status.EXPERIMENTAL)
public final class StoppedMember implements AutoCloseable {
    /** Field of {@code InternalRaftRequest} that only older versions of etcd write. */
    private static final int V2_REQUEST_FIELD = 2;

    private final DataDir dataDir;
    private final StorageEngine engine;

    private StoppedMember(DataDir dataDir, StorageEngine engine) {
        this.dataDir = dataDir;
        this.engine = engine;
    }

    /**
     * Opens the store.
     *
     * @param data the data directory
     * @return the store; the caller closes it
     * @throws IllegalArgumentException if the directory has no store
     * @throws dev.quorate.server.boot.BootException if it is in use
     * @throws StorageException if the store is damaged
     */
    public static StoppedMember open(Path data) {
        String name = DataDir.storedEngine(data)
                .orElseThrow(() -> new IllegalArgumentException("data dir " + data + " has no store"));
        DataDir dataDir = DataDir.open(data, null);
        try {
            return new StoppedMember(dataDir, StorageEngines.named(name).open(dataDir.store(name), Buckets.ALL));
        } catch (RuntimeException e) {
            dataDir.close();
            throw e;
        }
    }

    /**
     * Reads the Raft log and all rows, and so verifies their checksums.
     *
     * @param progress receives the number of bytes read so far
     * @return number of rows
     * @throws StorageException if the store or the log is damaged; the message names the file, and the offset in the
     *     log
     */
    public long check(LongConsumer progress) {
        readLog();
        long count = 0;
        long bytes = 0;
        for (Bucket bucket : Buckets.ALL) {
            try (Cursor rows = engine.scan(bucket, Bytes.EMPTY, null, false)) {
                while (rows.next()) {
                    bytes += rows.key().length() + rows.value().length();
                    progress.accept(bytes);
                    count++;
                }
            }
        }
        return count;
    }

    private Optional<WalContent> readLog() {
        try {
            return Wal.read(dataDir.wal());
        } catch (WalDamagedException e) {
            throw new StorageException(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Returns whether the Raft log has a command after its last snapshot that Quorate does not know. All commands that
     * Quorate knows exist since etcd 3.5, so without such a command every version from 3.5 on can replay the log.
     *
     * @return true if a later version of etcd has written a command of its own
     * @throws StorageException if the log is missing or damaged
     */
    public boolean hasUnknownCommands() {
        WalContent log = readLog().orElseThrow(() -> new StorageException("no log in " + dataDir.wal(), null));
        return log.entries().stream().anyMatch(StoppedMember::isUnknown);
    }

    private static boolean isUnknown(Entry entry) {
        try {
            return entry.type() == EntryType.NORMAL
                    && Commands.decode(entry.data()).command() instanceof Command.Unknown unknown
                    && unknown.field() > V2_REQUEST_FIELD;
        } catch (MalformedProtoException e) {
            return false; // a request of the v2 API, which etcd 3.5 writes without an InternalRaftRequest
        }
    }

    /** Releases the space of deleted rows. */
    public void defragment() {
        engine.compact();
        engine.flush();
    }

    /**
     * Returns the version of the storage schema.
     *
     * @return version such as {@code 3.7.0}; empty for the schema of etcd 3.5
     */
    public String storageVersion() {
        Bytes version = engine.get(Buckets.META, Buckets.STORAGE_VERSION);
        return version == null ? "" : version.toUtf8();
    }

    /**
     * Changes the version of the storage schema. The schemas of 3.6 and 3.7 are equal, and that of 3.5 lacks only the
     * version.
     *
     * @param version the version; empty for the schema of etcd 3.5
     */
    public void setStorageVersion(String version) {
        WriteBatch batch = new WriteBatch();
        if (version.isEmpty()) {
            batch.delete(Buckets.META, Buckets.STORAGE_VERSION);
        } else {
            batch.put(Buckets.META, Buckets.STORAGE_VERSION, Bytes.utf8(version));
        }
        engine.write(batch, StoreReplacement.storedIndex(engine));
        engine.flush();
    }

    @Override
    public void close() {
        try {
            engine.close();
        } finally {
            dataDir.close();
        }
    }
}
