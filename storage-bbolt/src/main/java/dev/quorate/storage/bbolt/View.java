/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageReader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state after one of the batches: the last committed version and the changes since. The version must be pinned
 * while it is read.
 *
 * @param committing changes that are being committed; null if there are none
 * @param pending later changes, including those of later batches
 * @param batch number of the last batch in this view
 */
record View(Version version, @Nullable PendingChanges committing, PendingChanges pending, long batch, long mark) {
    int read(Bucket bucket, byte[] key, int offset, int length, byte[] into, int intoOffset) {
        int number = bucket.number();
        if (isChanged(number)) {
            PendingChanges.Change change =
                    change(number, Bytes.copyOf(key, offset, length).sharedArray());
            if (change != null) {
                byte[] value = change.value();
                if (value == null) {
                    return -1;
                }
                System.arraycopy(value, 0, into, intoOffset, Math.min(value.length, into.length - intoOffset));
                return value.length;
            }
        }
        Version.BucketRoot root = version.root(number);
        if (root == null) {
            return -1;
        }
        Page leaf = version.leaf(root, key, offset, length);
        int row = leaf.search(key, offset, length);
        return row < 0 ? -1 : leaf.copyValue(row, into, intoOffset);
    }

    private boolean isChanged(int bucket) {
        PendingChanges earlier = committing;
        return !pending.isEmpty(bucket) || (earlier != null && !earlier.isEmpty(bucket));
    }

    private PendingChanges.@Nullable Change change(int bucket, byte[] key) {
        PendingChanges.Change change = pending.find(bucket, key, batch);
        PendingChanges earlier = committing;
        return change != null || earlier == null ? change : earlier.find(bucket, key, batch);
    }

    @Nullable
    Bytes get(Bucket bucket, Bytes key) {
        int number = bucket.number();
        if (isChanged(number)) {
            PendingChanges.Change change = change(number, key.toArray());
            if (change != null) {
                return change.bytes();
            }
        }
        Version.BucketRoot root = version.root(number);
        if (root == null) {
            return null;
        }
        return version.leaf(root, key.sharedArray(), key.sharedOffset(), key.length())
                .find(key);
    }

    /** Reads rows without a copy. Adjacent rows share one read of their leaf. */
    List<Bytes> readAhead(Bucket bucket, List<Bytes> keys, boolean caching) {
        int number = bucket.number();
        Version.BucketRoot root = version.root(number);
        List<Bytes> values = new ArrayList<>(keys.size());
        Page leaf = null;
        long bytes = 0;
        for (Bytes key : keys) {
            PendingChanges.Change change = isChanged(number) ? change(number, key.toArray()) : null;
            Bytes value = null;
            if (change != null) {
                value = change.bytes();
            } else if (root != null) {
                value = leaf == null ? null : leaf.find(key);
                if (value == null) {
                    leaf = version.leaf(root, key.sharedArray(), key.sharedOffset(), key.length(), caching);
                    value = leaf.find(key);
                    bytes += leaf.memoryBytes(); // the value refers to it
                }
            }
            if (value == null) {
                break;
            }
            values.add(value);
            if (bytes > StorageReader.READ_AHEAD_BYTES) {
                break;
            }
        }
        return values;
    }

    /** Returns the rows of a range; those without a value are deleted. */
    Rows scan(Bucket bucket, Bytes from, @Nullable Bytes to, boolean reverse) {
        int number = bucket.number();
        Version.BucketRoot root = version.root(number);
        Rows rows = root == null ? null : new TreeRows(version, root, from, to, reverse);
        PendingChanges earlier = committing;
        if (earlier != null && !earlier.isEmpty(number)) {
            rows = merge(rows, earlier.scan(number, from, to, reverse, batch), reverse);
        }
        return rows == null || !pending.isEmpty(number)
                ? merge(rows, pending.scan(number, from, to, reverse, batch), reverse)
                : rows;
    }

    private static Rows merge(@Nullable Rows rows, Rows changes, boolean reverse) {
        return rows == null ? changes : new MergedRows(rows, changes, reverse);
    }
}
