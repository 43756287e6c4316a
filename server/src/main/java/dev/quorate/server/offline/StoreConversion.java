/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.schema.Buckets;
import dev.quorate.server.boot.DataDir;
import dev.quorate.server.boot.StorageEngines;
import dev.quorate.server.transfer.StoreReplacement;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import org.apiguardian.api.API;

/** Changes the storage engine of a stopped member. */
@API(status = API.Status.EXPERIMENTAL)
public final class StoreConversion {
    private static final int BATCH_BYTES = 1 << 20;

    private StoreConversion() {}

    /**
     * Copies the store of a data directory into a new one, which then replaces it. If the process ends before this
     * method returns, the member starts with either the old or the new store.
     *
     * @param data the data directory, of Quorate or etcd
     * @param engine name of the new engine
     * @param progress receives the number of copied bytes periodically
     * @throws IllegalArgumentException if there is no store, or if it has the engine already
     * @throws dev.quorate.server.boot.BootException if the directory is in use or the engine is not known
     * @throws dev.quorate.api.storage.StorageException if a store fails
     */
    public static void run(Path data, String engine, LongConsumer progress) {
        String current = check(data, engine);
        StorageEngineProvider provider = StorageEngines.named(engine);
        try (DataDir dataDir = DataDir.open(data, null)) {
            try (StorageEngine source = StorageEngines.named(current).open(dataDir.store(current), Buckets.ALL);
                    StorageEngine target = provider.open(dataDir.newStore(), Buckets.ALL)) {
                copy(source, target, progress);
            }
            dataDir.replaceStore(engine);
        }
    }

    /**
     * Checks the arguments of {@link #run}, and converts nothing.
     *
     * @param data the data directory, of Quorate or etcd
     * @param engine name of the new engine
     * @return name of the current engine
     * @throws IllegalArgumentException if there is no store, or if it has the engine already
     * @throws dev.quorate.server.boot.BootException if the engine is not known
     */
    public static String check(Path data, String engine) {
        String current = DataDir.storedEngine(data)
                .orElseThrow(() -> new IllegalArgumentException("data dir " + data + " has no store"));
        if (current.equals(engine)) {
            throw new IllegalArgumentException("data dir " + data + " has a store of " + engine + " already");
        }
        if (!StorageEngines.named(engine).durable()) {
            throw new IllegalArgumentException("storage " + engine + " does not persist data: select another engine");
        }
        return current;
    }

    private static void copy(StorageEngine source, StorageEngine target, LongConsumer progress) {
        long mark = StoreReplacement.storedIndex(source);
        WriteBatch batch = new WriteBatch();
        long copied = 0;
        for (Bucket bucket : Buckets.ALL) {
            try (Cursor rows = source.scan(bucket, Bytes.EMPTY, null, false)) {
                while (rows.next()) {
                    batch.put(bucket, rows.key(), rows.value());
                    if (batch.sizeBytes() >= BATCH_BYTES) {
                        copied += batch.sizeBytes();
                        target.write(batch, mark);
                        batch = new WriteBatch();
                        progress.accept(copied);
                    }
                }
            }
        }
        target.write(batch, mark);
        target.flush();
    }
}
