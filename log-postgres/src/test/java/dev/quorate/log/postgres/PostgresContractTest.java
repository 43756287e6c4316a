/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.contract.SharedLogContract;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class PostgresContractTest {
    abstract static class OnPostgres extends SharedLogContract {
        abstract Database database();

        @Override
        protected SharedLog connect() {
            return PostgresDatabase.of(database().url()).connect();
        }

        @AfterEach
        void dropStore() {
            database().sql("DROP SCHEMA IF EXISTS quorate, backup CASCADE");
        }

        /** Only the data is restored, so the server's start time and the tables' OIDs stay. */
        @Override
        protected Runnable backUp() {
            database().sql("CREATE SCHEMA backup;" + forEachTable("CREATE TABLE backup.# AS TABLE quorate.#;"));
            return () -> database().sql(forEachTable("DELETE FROM quorate.#; INSERT INTO quorate.# TABLE backup.#;"));
        }

        private static String forEachTable(String sql) {
            return String.join(
                    "",
                    Stream.of("store", "log", "durable", "snapshot", "part")
                            .map(name -> sql.replace("#", name))
                            .toList());
        }

        @Override
        protected void deleteRow(long row) {
            database().sql("DELETE FROM quorate.log WHERE n = " + row);
        }

        @Override
        protected void deletePart(long snapshotId, int number) {
            database().sql("DELETE FROM quorate.part WHERE id = " + snapshotId + " AND number = " + number);
        }

        @Override
        protected void replaceStore() {
            database().sql("UPDATE quorate.store SET id = id - 1");
        }
    }

    @Nested
    class Newest extends OnPostgres {
        private static Database database;

        @BeforeAll
        static void start() {
            database = TestPostgres.shared().createDatabase();
        }

        @Override
        Database database() {
            return database;
        }
    }

    @Nested
    class Oldest extends OnPostgres {
        @AutoClose
        private static TestPostgres server;

        private static Database database;

        @BeforeAll
        static void start() {
            server = TestPostgres.oldest();
            database = server.createDatabase();
            database.sql("ALTER ROLE CURRENT_USER SET default_transaction_isolation = serializable");
        }

        @Override
        Database database() {
            return database;
        }
    }

    @Nested
    class BehindPgBouncer extends OnPostgres {
        private static Database database;

        @BeforeAll
        static void start() {
            database = TestPostgres.shared().pooled(TestPostgres.shared().createDatabase());
        }

        @Override
        Database database() {
            return database;
        }

        @Override
        protected boolean deliversHints() {
            return false;
        }
    }
}
