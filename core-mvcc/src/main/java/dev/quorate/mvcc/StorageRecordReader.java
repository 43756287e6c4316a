/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.mvcc.index.MissingRecordException;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.List;

/** Reads records from the storage engine. */
class StorageRecordReader extends RecordReader {
    private final StorageReader storage;
    private final byte[] key = new byte[RevisionKeys.LENGTH];

    StorageRecordReader(StorageReader storage) {
        this.storage = storage;
    }

    @Override
    int read(long main, long sub) {
        RevisionKeys.write(key, 0, main, sub);
        int length = storage.read(Buckets.KEY, key, 0, key.length, array, 0);
        while (length > array.length) {
            ensureCapacity(length);
            length = storage.read(Buckets.KEY, key, 0, key.length, array, 0);
        }
        if (length < 0) {
            throw new MissingRecordException(main, sub);
        }
        return length;
    }

    @Override
    Bytes record(long main, long sub) {
        Bytes record = storage.get(Buckets.KEY, RevisionKeys.of(main, sub));
        if (record == null) {
            throw new MissingRecordException(main, sub);
        }
        return record.compact();
    }

    @Override
    List<Bytes> readAhead(List<Bytes> keys) {
        return storage.readAhead(Buckets.KEY, keys);
    }
}
