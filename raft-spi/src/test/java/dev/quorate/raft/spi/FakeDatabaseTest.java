/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.raft.spi.contract.SharedLogContract;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

class FakeDatabaseTest extends SharedLogContract {
    private final AtomicLong clock = new AtomicLong(1_700_000_000_000_000L);
    private final FakeDatabase database = new FakeDatabase(7, clock::incrementAndGet);

    @Override
    protected SharedLog connect() {
        return database.connect();
    }

    @Override
    protected Runnable backUp() {
        FakeDatabase.Tables backup = database.backup();
        return () -> database.restore(backup);
    }

    @Override
    protected void deleteRow(long row) {
        database.tables().rows.remove(row);
    }

    @Override
    protected void deletePart(long snapshotId, int number) {
        Objects.requireNonNull(database.tables().parts.get(snapshotId)).remove(number);
    }

    @Override
    protected void replaceStore() {
        database.tables().storeId++;
    }
}
