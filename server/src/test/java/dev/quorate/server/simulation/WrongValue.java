/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.schema.Buckets;

/** A key whose stored value can be made wrong, as in a page without a checksum. No other client uses that key. */
final class WrongValue {
    static final Bytes KEY = Bytes.utf8("stored");
    static final Bytes RIGHT = Bytes.utf8("right");
    static final Bytes WRONG = Bytes.utf8("wrong");

    private WrongValue() {}

    static void plant(ServerProcess victim) {
        WriteBatch batch = new WriteBatch();
        try (Cursor rows = victim.engine().scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
            while (rows.next()) {
                KeyValue row = KeyValue.decode(rows.value());
                if (row.key().equals(KEY)) {
                    batch.put(Buckets.KEY, rows.key(), with(row, WRONG).encode());
                }
            }
        }
        victim.engine().corrupt(batch);
        victim.world().wrongWrite().expectDifference();
    }

    /** Returns a row as a good member has it. */
    static KeyValue corrected(KeyValue row) {
        return row.key().equals(KEY) && row.value().equals(WRONG) ? with(row, RIGHT) : row;
    }

    private static KeyValue with(KeyValue row, Bytes value) {
        return new KeyValue(row.key(), row.createRevision(), row.modRevision(), row.version(), value, row.lease());
    }

    static Bytes of(ServerProcess member) {
        return in(member.engine().scan(Buckets.KEY, Bytes.EMPTY, null, false));
    }

    /** Returns the value in the rows of the keys, and closes them; empty if they lack the key. */
    static Bytes in(Cursor rows) {
        try (rows) {
            while (rows.next()) {
                KeyValue row = KeyValue.decode(rows.value());
                if (row.key().equals(KEY)) {
                    return row.value();
                }
            }
            return Bytes.EMPTY;
        }
    }
}
