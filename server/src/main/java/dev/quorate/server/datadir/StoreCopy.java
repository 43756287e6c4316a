/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageEngineProvider;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.schema.Buckets;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import org.apiguardian.api.API;

/** Copies a store into a new one, which it then reopens and compares. */
@API(status = API.Status.INTERNAL)
public final class StoreCopy {
    private static final int BATCH_BYTES = 1 << 20;

    private StoreCopy() {}

    /**
     * Writes a durable copy to an empty directory, and closes it.
     *
     * @param copied receives the new store and the bytes so far after each batch, and may throw to end the copy
     * @param verified receives the bytes that were read back so far
     * @throws dev.quorate.api.storage.StorageException if a store fails, or if the copy differs
     */
    public static void write(
            StorageEngine source,
            StorageEngineProvider provider,
            Path folder,
            ObjLongConsumer<StorageEngine> copied,
            LongConsumer verified) {
        RowDigest expected;
        try (StorageEngine target = provider.open(folder, Buckets.ALL)) {
            expected = copy(source, target, copied);
        }
        try (StorageEngine result = provider.openReadOnly(folder, Buckets.ALL)) {
            expected.requireEqual(RowDigest.of(result, (bucket, key) -> true, verified), "the new store");
        }
    }

    private static RowDigest copy(StorageEngine source, StorageEngine target, ObjLongConsumer<StorageEngine> copied) {
        long mark = StoreReplacement.storedIndex(source);
        WriteBatch batch = new WriteBatch();
        RowDigest digest = new RowDigest();
        for (Bucket bucket : Buckets.ALL) {
            try (Cursor rows = source.scan(bucket, Bytes.EMPTY, null, false)) {
                while (rows.next()) {
                    batch.put(bucket, rows.key(), rows.value());
                    digest.add(bucket, rows.key(), rows.value());
                    if (batch.sizeBytes() >= BATCH_BYTES) {
                        target.write(batch, mark);
                        batch = new WriteBatch();
                        copied.accept(target, digest.bytes());
                    }
                }
            }
        }
        target.write(batch, mark);
        target.flush();
        copied.accept(target, digest.bytes());
        return digest;
    }
}
