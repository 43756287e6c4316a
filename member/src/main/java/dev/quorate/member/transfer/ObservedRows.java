/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.transfer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.StorageReader.Cursor;
import java.util.function.BiConsumer;

/** Shows the key and the value of each row of a cursor to an observer. */
final class ObservedRows implements Cursor {
    private final Cursor rows;
    private final BiConsumer<Bytes, Bytes> observer;
    private Bytes value = Bytes.EMPTY;

    ObservedRows(Cursor rows, BiConsumer<Bytes, Bytes> observer) {
        this.rows = rows;
        this.observer = observer;
    }

    @Override
    public boolean next() {
        boolean found = rows.next();
        if (found) {
            value = rows.value();
            observer.accept(rows.key(), value);
        }
        return found;
    }

    @Override
    public Bytes key() {
        return rows.key();
    }

    @Override
    public Bytes value() {
        return value;
    }

    @Override
    public void close() {
        rows.close();
    }
}
