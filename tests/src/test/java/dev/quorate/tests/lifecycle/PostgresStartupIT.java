/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Instances;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A startup on an unfit database names the cause and the remedy, changes nothing, and prints no password. */
class PostgresStartupIT {
    private static final String CATALOG_SIZE =
            "SELECT (SELECT count(*) FROM pg_class) + (SELECT count(*) FROM pg_proc) + (SELECT count(*) FROM pg_namespace)";

    @TempDir
    Path work;

    @Test
    void refusesAWrongPasswordDatabaseOrRole() throws Exception {
        Database database = TestPostgres.shared().createDatabase();
        refuses(
                database,
                database.url().replace("@", "-wrong@"),
                "",
                "password authentication failed",
                "check the user and the password");
        refuses(database, database.url() + "x", "", "x\" does not exist", "create that database");
        refuses(
                database,
                database.as(TestPostgres.shared().createRole()).jdbcUrl(),
                "",
                "permission denied",
                "sql/postgresql.sql and then sql/postgresql-upgrade-2.sql from Quorate's package");
    }

    @Test
    void refusesAnOldOrForeignServer() throws Exception {
        Database database = TestPostgres.shared().createDatabase();
        database.as("postgres").sql("ALTER FUNCTION pg_catalog.version() RENAME TO true_version");
        for (String version : List.of("PostgreSQL 13.23", "CockroachDB CCL v25.2.0")) {
            database.as("postgres")
                    .sql("CREATE OR REPLACE FUNCTION pg_catalog.version() RETURNS text RETURN '" + version + "'");
            refuses(database, database.url(), "", version, "PostgreSQL 14 or later");
        }
        refuses(database, database.jdbcUrl().replace("postgresql", "mysql"), "", "mysql", "must start with");
    }

    @Test
    void refusesASettingThatDoesNotApply() throws Exception {
        Database database = TestPostgres.shared().createDatabase();
        refuses(
                database,
                database.jdbcUrl(),
                "initial-cluster-token=a",
                "--initial-cluster-token (instances have no peers",
                "remove");
    }

    @Test
    void aMisspeltSchemaCreatesNoStoreButOpensAnExistingOne() throws Exception {
        String url = TestPostgres.shared().createDatabase().jdbcUrl();
        Path file = Files.writeString(work.resolve("quorate.yml"), "database-url: " + url + "\ndatabase_schema: shop");
        EmbeddedMember.Builder misspelt = EmbeddedMember.inMemory().configFile(file);

        assertThat(catchThrowable(() -> misspelt.start(Duration.ofMinutes(1)).close()))
                .hasMessageContainingAll("database_schema", "resembles the setting database-schema", "new store");

        try (Quorate store = Quorate.open(url)) {
            store.put("key", "value");
        }
        try (EmbeddedMember member = misspelt.start(Duration.ofMinutes(1))) {
            assertThat(member.client().get("key")).isPresent();
        }
    }

    @Test
    void refusesAStandbyButWaitsForADatabaseThatIsAway() throws Exception {
        Database database = TestPostgres.shared().createDatabase();
        try (TestPostgres standby = TestPostgres.shared().standby(false)) {
            Database copy = database.at(standby.port());
            refuses(copy, copy.url(), "", "standby", "writable primary");
            standby.promote();
            standby.stop();

            Throwable late = catchThrowable(() -> Quorate.builder(copy.jdbcUrl())
                    .startLimit(Duration.ofSeconds(3))
                    .open()
                    .close());
            assertThat(Throwables.getStackTrace(late)).contains("the database").doesNotContain(TestPostgres.PASSWORD);

            Path password = Files.writeString(work.resolve("password"), TestPostgres.PASSWORD + "\n");
            try (ServerProcess server = Instances.command(copy.url().replace(":" + TestPostgres.PASSWORD, ""), work)
                    .flags("--database-password-file=" + password, "--log-level=debug")
                    .spawn()) {
                server.awaitLine("waits for the database");
                standby.start();
                server.awaitReady();
                assertThat(server.etcdctl("--command-timeout=60s", "put", "key", "value")
                                .out())
                        .isEqualTo("OK\n");
                server.stop();
                assertThat(String.join("\n", server.log()))
                        .contains("refused", "check that the database is running")
                        .doesNotContain(TestPostgres.PASSWORD);
            }
            try (Quorate store = Quorate.open(copy.jdbcUrl())) {
                assertThat(store.get("key").map(Entry::text)).hasValue("value");
                assertThat(store.services().cluster().memberList(true).get().members())
                        .hasSize(1);
            }
        }
    }

    /** Checks both the server and the library. The setting may be empty. */
    private void refuses(Database database, String url, String setting, String cause, String remedy)
            throws IOException, InterruptedException {
        String before = database.sql(CATALOG_SIZE);
        try (ServerProcess server = Instances.command(url, work)
                .flags("--log-level=debug")
                .flags(setting.isEmpty() ? List.of() : List.of("--" + setting))
                .spawn()) {
            Throwable failure = catchThrowable(() -> Quorate.builder(setting.isEmpty() ? url : url + "&" + setting)
                    .startLimit(Duration.ofMinutes(1))
                    .open()
                    .close());
            assertThat(failure).hasMessageContainingAll(cause, remedy);
            assertThat(Throwables.getStackTrace(failure)).doesNotContain(TestPostgres.PASSWORD);

            assertThat(server.awaitEnd()).isNotZero();
            assertThat(String.join("\n", server.log()).replace("\\\"", "\""))
                    .contains(cause, remedy)
                    .doesNotContain(TestPostgres.PASSWORD);
        }
        assertThat(database.sql(CATALOG_SIZE)).isEqualTo(before);
        assertThat(work.toFile().list()).containsExactly("log");
    }

    @Test
    void anEmbedderWithoutTheModuleLearnsItsNameAndLoadsNoJdbcClass() throws Exception {
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> !entry.matches(".*(log-postgres|postgresql-\\d).*"))
                .collect(Collectors.joining(File.pathSeparator));
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Program run = Program.run(
                List.of(java, "-XX:TieredStopAtLevel=1", "-verbose:class", "-cp", classPath, Embedder.class.getName()));

        assertThat(run.err()).contains("dev.quorate:quorate-log-postgres").doesNotContain("hidden");
        assertThat(run.out().lines().filter(line -> line.contains(" dev.quorate.server.")))
                .isNotEmpty();
        assertThat(run.out().lines().filter(line -> line.matches(".* javax?\\.sql\\..*")))
                .isEmpty();
    }

    /** Uses a store in memory, and then asks for one in a database. */
    static final class Embedder {
        private Embedder() {}

        public static void main(String[] arguments) {
            try (Quorate store = Quorate.open("mem:")) {
                store.put("key", "value");
            }
            Quorate.open("jdbc:postgresql://127.0.0.1:1/app?user=app&password=hidden")
                    .close();
        }
    }
}
