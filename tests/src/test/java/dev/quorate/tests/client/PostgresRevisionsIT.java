/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static dev.quorate.tests.client.Results.take;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Change;
import dev.quorate.CompactedException;
import dev.quorate.Quorate;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.log.postgres.TestPostgres.Database;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

/** Revisions, terms and watches of a store in PostgreSQL that is new or restored. */
class PostgresRevisionsIT {
    private final TestPostgres postgres = TestPostgres.shared();
    private final Database database = postgres.createDatabase();
    private final BlockingQueue<Change> changes = new LinkedBlockingQueue<>();

    private Quorate open() {
        return Quorate.builder(database.jdbcUrl())
                .ttl(Duration.ofMinutes(10))
                .timeLimit(Results.PATIENCE)
                .open();
    }

    private long termOfANewInstance() {
        try (Quorate store = open()) {
            store.put("key", "");
            return get(store.services().maintenance().status()).header().raftTerm();
        }
    }

    @Test
    void replaysANewStoreFromRevisionOne() {
        try (Quorate store = open()) {
            long first = store.put("key", "");
            store.watch("key", 1, changes::addAll);

            assertThat(take(changes).revision()).isEqualTo(first);
        }
    }

    @Test
    void raisesTheTermAfterARestore() {
        termOfANewInstance();
        Path dump = postgres.dump(database);
        termOfANewInstance();
        long lost = termOfANewInstance();

        postgres.restore(dump, database, "--clean", "--single-transaction");

        assertThat(termOfANewInstance()).isGreaterThan(lost);
    }

    @Test
    void repeatsNoTokenAfterARestoreFromATemplate() throws InterruptedException {
        open().close();
        administer("CREATE DATABASE #_copy TEMPLATE # OWNER #");
        long lost;
        try (Quorate store = open()) {
            lost = store.lock("job").token();
        }

        administer("DROP DATABASE #");
        administer("ALTER DATABASE #_copy RENAME TO #");

        try (Quorate store = open()) {
            assertThat(store.lock("job").token()).isGreaterThan(lost);
            assertThatThrownBy(() -> get(store.watch("job", lost + 1, changes::addAll)
                            .ended()
                            .toCompletableFuture()))
                    .hasStackTraceContaining(CompactedException.class.getName());
        }
    }

    private void administer(String statement) {
        postgres.admin().sql(statement.replace("#", database.name()));
    }
}
