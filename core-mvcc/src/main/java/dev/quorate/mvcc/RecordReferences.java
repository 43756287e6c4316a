/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.SortTarget;
import java.util.Arrays;
import java.util.function.Predicate;

/**
 * Revisions of the records of a response that the index cannot find again: they are sorted, or they belong to a state
 * in the middle of a transaction.
 */
final class RecordReferences implements RecordPieces.Cursor {
    /** Most memory of a reference, in an array that has just been doubled. */
    static final int BYTES_EACH = 4 * Long.BYTES;

    private final RangeRequest request;
    private final ResponseMemory memory;
    private long[] revisions = new long[2]; // main and sub revision of each record
    private int end;
    private int position;

    RecordReferences(RangeRequest request, ResponseMemory memory) {
        this.request = request;
        this.memory = memory;
    }

    void add(long main, long sub) {
        if (end == revisions.length) {
            if (!memory.tryUse((long) end * Long.BYTES)) {
                throw EtcdError.REQUEST_TOO_MANY_REQUESTS.exception();
            }
            revisions = Arrays.copyOf(revisions, 2 * end);
        }
        revisions[end++] = main;
        revisions[end++] = sub;
    }

    @Override
    public void read(PublishedView view, RecordReader records, Predicate<Bytes> receiver) {
        while (position < end) {
            Bytes record = records.borrow(revisions[position], revisions[position + 1]);
            if (!receiver.test(
                    request.keysOnly() ? withoutValue(record, request).encode() : record)) {
                return;
            }
            position += 2;
        }
    }

    /** Removes the value of a record. Like etcd, keeps the lease only if the request sorts by value. */
    static KeyValue withoutValue(Bytes record, RangeRequest request) {
        KeyValue kv = KeyValue.decode(record);
        long lease = request.sortTarget() == SortTarget.VALUE ? kv.lease() : 0;
        return new KeyValue(kv.key(), kv.createRevision(), kv.modRevision(), kv.version(), Bytes.EMPTY, lease);
    }
}
