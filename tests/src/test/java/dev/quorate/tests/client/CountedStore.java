/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import dev.quorate.Quorate;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.log.postgres.TestPostgres.Database;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Embedded instances on a new database, whose statements PostgreSQL counts. */
final class CountedStore implements AutoCloseable {
    private static final String COUNTS = """
            SELECT concat_ws(' ', sum(calls * toplevel::int), sum(calls * (query ~ '^CALL.*append_v')::int),
              sum(calls * (query ~ 'pg_notify')::int), sum(calls * (NOT toplevel)::int))
            FROM pg_stat_statements JOIN pg_database d ON d.oid = dbid WHERE datname =\s""";

    final Database database;

    private final TestPostgres server;
    private final List<Quorate> instances = new ArrayList<>();
    private final List<Quorate> clients = new ArrayList<>();

    /**
     * Numbers of statements.
     *
     * @param sent all that the instances have sent, including appends and hints
     * @param nested those within routines
     */
    record Cost(long sent, long appends, long hints, long nested, double seconds) {
        /** Returns the maximum number of statements that timers with this total rate have sent meanwhile. */
        long timers(int perSecond) {
            return (long) Math.ceil(perSecond * (seconds + 0.2));
        }
    }

    interface Work {
        void run() throws InterruptedException;
    }

    CountedStore(TestPostgres server) {
        this.server = server;
        database = server.createDatabase();
    }

    static TestPostgres startServer() {
        TestPostgres server =
                TestPostgres.newest("shared_preload_libraries = pg_stat_statements", "pg_stat_statements.track = all");
        server.admin().sql("CREATE EXTENSION pg_stat_statements");
        return server;
    }

    /** Starts instances, and returns them when each one knows of all the others. */
    List<Quorate> start(int count) {
        for (int i = 0; i < count; i++) {
            instances.add(Quorate.builder(database.jdbcUrl())
                    .timeLimit(Results.PATIENCE)
                    .open());
        }
        instances.forEach(each -> each.get("any"));
        return List.copyOf(instances);
    }

    /** Opens a client of an instance, whose locks outlast a restart of the database on a busy machine. */
    Quorate patientClientOf(Quorate instance) {
        Quorate client = Quorate.builder(instance.services())
                .ttl(Results.PATIENCE)
                .timeLimit(Results.PATIENCE)
                .open();
        clients.add(client);
        return client;
    }

    Cost costOf(Work work) throws InterruptedException {
        long start = System.nanoTime();
        long[] before = counts();
        work.run();
        long[] added = counts();
        Arrays.setAll(added, i -> added[i] - before[i]);
        return new Cost(added[0], added[1], added[2], added[3], (System.nanoTime() - start) / 1e9);
    }

    private long[] counts() {
        String row = server.admin().sql(COUNTS + "'" + database.name() + "'");
        return Arrays.stream(row.split(" ")).mapToLong(Long::parseLong).toArray();
    }

    @Override
    public void close() {
        clients.forEach(Quorate::close);
        instances.forEach(Quorate::close);
    }
}
