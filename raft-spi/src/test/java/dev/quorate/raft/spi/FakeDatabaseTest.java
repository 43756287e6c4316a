/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.raft.spi.contract.SharedLogContract;
import java.util.Objects;

class FakeDatabaseTest extends SharedLogContract {
    private final FakeDatabase database = new FakeDatabase();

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
