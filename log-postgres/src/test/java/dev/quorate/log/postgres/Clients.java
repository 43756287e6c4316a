/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static dev.quorate.raft.spi.contract.SharedLogContract.await;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Tail;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The clients of one test. */
final class Clients implements AutoCloseable {
    static final Bytes DATA = Bytes.utf8("data");

    /** With a number appended, returns whether so many backends of this database wait for a lock. */
    static final String WAITERS = "SELECT (SELECT count(*) FROM pg_locks JOIN pg_stat_activity USING (pid)"
            + " WHERE NOT granted AND datname = current_database()) = ";

    private final List<SharedLog> all = new ArrayList<>();

    SharedLog add(SharedLog log) {
        all.add(log);
        return log;
    }

    SharedLog of(String url) {
        return add(new PostgresProvider().of(url, null, "quorate", true).connect());
    }

    SharedLog open(SharedLog log) {
        await(add(log).open());
        return log;
    }

    SharedLog open(Database database) {
        return open(PostgresDatabase.of(database.url()).connect());
    }

    static String identity(SharedLog log) {
        return await(log.catalog()).server().identity();
    }

    static Position first(SharedLog log) {
        return await(log.read(Position.ORIGIN)).rows().get(0).position();
    }

    static long head(SharedLog log) {
        return await(log.read(Position.ORIGIN)).head();
    }

    static CompletableFuture<Tail> append(SharedLog log) {
        return log.append(identity(log), Position.ORIGIN, DATA, true);
    }

    @Override
    public void close() {
        all.forEach(SharedLog::close);
    }
}
