/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.schema.Buckets;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.apiguardian.api.API;

/**
 * A running checksum of the rows that entries have written, with its value after some entries: the marks. Two marks
 * differ by the checksum of the entries between them, so members can compare a range wherever they began to count.
 *
 * <p>Any change of what is summed, or of how the covered rows are encoded, needs a new {@link WriteComparison#CALL},
 * and a new format of the shared log. Only the apply thread adds; any thread may read.
 */
@API(status = API.Status.INTERNAL)
public final class WriteSums {
    private final int stride;
    private final long[] recent; // a mark for each of the last entries
    private final long[] strides; // a mark for each multiple of the stride
    private final Rows rows = new Rows();
    private long first; // the entry before the first that was counted
    private long last = -1;

    /** Keeps marks for about a million entries, in 40 KiB. */
    public WriteSums() {
        this(1024, 256, 4096);
    }

    WriteSums(int recentMax, int stride, int stridesMax) {
        this.stride = stride;
        recent = new long[recentMax];
        strides = new long[stridesMax];
    }

    /**
     * Counts the rows of an entry. After a gap, as a snapshot leaves it, the count begins anew.
     *
     * @param earlierSize the size of the batch before the entry
     * @param earlierBytes its length before the entry
     */
    public void add(long index, WriteBatch batch, int earlierSize, int earlierBytes) {
        rows.index = index;
        rows.sum = 0;
        batch.forEachSince(earlierSize, earlierBytes, rows);
        synchronized (this) {
            if (last != index - 1) {
                restartAt(index - 1);
            }
            mark(index, recent[(int) (last % recent.length)] + rows.sum);
        }
    }

    /** Drops all marks, and counts from an entry on. */
    public synchronized void restartAt(long index) {
        first = index;
        mark(index, 0);
    }

    private void mark(long index, long sum) {
        last = index;
        recent[(int) (index % recent.length)] = sum;
        if (index % stride == 0) {
            strides[(int) (index / stride % strides.length)] = sum;
        }
    }

    /** Returns the mark of an entry; empty unless it is among the last ones. */
    public synchronized OptionalLong markAt(long index) {
        return index >= first && index <= last && index > last - recent.length
                ? OptionalLong.of(recent[(int) (index % recent.length)])
                : OptionalLong.empty();
    }

    synchronized long last() {
        return last;
    }

    /** Returns the marks by index, from the last multiple of the stride that is not after an entry. */
    synchronized NavigableMap<Long, Long> marksAround(long entry) {
        NavigableMap<Long, Long> marks = new TreeMap<>();
        long from = Math.max(first, entry - entry % stride);
        for (long at = last / stride; last >= 0 && at * stride >= from && at > last / stride - strides.length; at--) {
            marks.put(at * stride, strides[(int) (at % strides.length)]);
        }
        for (long at = last; at >= from && at > last - recent.length; at--) {
            marks.put(at, recent[(int) (at % recent.length)]);
        }
        return marks;
    }

    /**
     * Sums the rows of keys whole. Of leases, users and roles it sums only which rows are written: a member raises a
     * TTL to its own minimum, and the values of users and roles keep what an earlier release has stored.
     */
    private static final class Rows implements WriteBatch.Visitor {
        private final CRC32C crc = new CRC32C();
        long index;
        long sum;

        @Override
        public void put(Bucket bucket, byte[] data, int keyOffset, int keyLength, int valueOffset, int valueLength) {
            count(bucket, 0, data, keyOffset, keyLength + (bucket.equals(Buckets.KEY) ? valueLength : 0));
        }

        @Override
        public void delete(Bucket bucket, byte[] data, int keyOffset, int keyLength) {
            count(bucket, 1, data, keyOffset, keyLength);
        }

        /** In a batch, the value follows its key. */
        private void count(Bucket bucket, int kind, byte[] data, int offset, int length) {
            if (bucket.equals(Buckets.KEY)
                    || bucket.equals(Buckets.LEASE)
                    || bucket.equals(Buckets.AUTH_USERS)
                    || bucket.equals(Buckets.AUTH_ROLES)) {
                crc.reset();
                crc.update(data, offset, length);
                long row = (index << 40) ^ ((long) (2 * bucket.number() + kind) << 32) ^ crc.getValue();
                // Mix the bits before adding, so that differences in two rows are unlikely to cancel out in the sum.
                row = (row ^ (row >>> 32)) * 0x9e3779b97f4a7c15L;
                sum += (row ^ (row >>> 29)) * 0xbf58476d1ce4e5b9L;
            }
        }
    }
}
