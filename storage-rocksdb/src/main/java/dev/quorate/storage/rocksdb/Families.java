/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.SstFileMetaData;

/**
 * An open database and its column families, which are closed with it.
 *
 * <p>The default family holds the revisions. Their keys ascend, so their tables do not overlap, and RocksDB need not
 * rewrite them. The second family holds the mark and the other buckets, which nearly every batch changes. A store in
 * the layout of release 0.0.7 has only the default family, which holds everything.
 */
record Families(RocksDB db, List<ColumnFamilyHandle> all) {
    static final Bucket REVISIONS = new Bucket("key", 1);

    private static final long SMALL_TABLE_BYTES = 16 << 20;
    private static final int SMALL_TABLES_MAX = 32;

    ColumnFamilyHandle of(Bucket bucket) {
        return bucket.number() == REVISIONS.number() ? all.getFirst() : ofMark();
    }

    ColumnFamilyHandle ofMark() {
        return all.getLast();
    }

    /**
     * Returns the first and the last key of the newest tables of revisions if those are many, small and disjoint, and
     * otherwise no key. RocksDB would never merge such tables, and each takes a file descriptor.
     */
    List<Bytes> endsOfSmallTables() {
        List<SstFileMetaData> tables = new ArrayList<>();
        if (all.size() > 1) {
            db.getColumnFamilyMetaData().levels().forEach(level -> tables.addAll(level.files()));
        }
        tables.sort((one, other) -> Arrays.compareUnsigned(other.largestKey(), one.largestKey()));
        int count = 0;
        for (SstFileMetaData table : tables) {
            if (table.size() >= SMALL_TABLE_BYTES
                    || (count > 0
                            && Arrays.compareUnsigned(
                                            table.largestKey(),
                                            tables.get(count - 1).smallestKey())
                                    >= 0)) {
                break;
            }
            count++;
        }
        return count < SMALL_TABLES_MAX
                ? List.of()
                : Stream.of(tables.get(count - 1).smallestKey(), tables.get(0).largestKey())
                        .map(key -> Bytes.wrap(key, 1, key.length - 1))
                        .toList();
    }
}
