/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static dev.quorate.log.postgres.Clients.append;
import static dev.quorate.raft.spi.contract.SharedLogContract.await;
import static dev.quorate.raft.spi.contract.SharedLogContract.failure;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.log.postgres.TestPostgres.Database;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.util.GT;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Errors, warnings and settings that have more than one possible meaning. */
class FailuresTest {
    @AutoClose
    private final Clients clients = new Clients();

    @ParameterizedTest
    @CsvSource({
        "42501, neue Zeile verletzt Policy, ExecWithCheckOptions, DISABLE ROW LEVEL SECURITY",
        "42501, keine Berechtigung, aclcheck_error, grant the role",
        "57014, storniere Anfrage, ProcessInterrupts, statement_timeout",
        "08P01, no more connections allowed (max_client_conn), '', connection limit"
    })
    void findsTheRemedyForAnErrorOfTheServer(String state, String message, String routine, String remedy) {
        var error = new ServerErrorMessage(String.join("\0", "SERROR", "C" + state, "M" + message, "R" + routine, ""));

        assertThat(Failures.of(new PSQLException(error)).remedy()).contains(remedy);
    }

    @ParameterizedTest
    @CsvSource({"Received fatal alert: unknown_ca, REJECTED", "Remote host terminated the handshake, UNAVAILABLE"})
    void tellsARejectedHandshakeFromAnInterruptedOne(String message, Kind kind) {
        var failure = new SQLException("SSL error", "08006", new SSLHandshakeException(message));

        assertThat(Failures.of(failure).kind()).isEqualTo(kind);
    }

    @Test
    void keepsAFailureThatTheDriverHasWrapped() {
        var own = new SharedLogException(Kind.REJECTED, "the key is unusable", "convert it");

        assertThat(Failures.of(new SQLException("no factory", "08006", own)))
                .hasMessage("the key is unusable")
                .returns(Kind.REJECTED, SharedLogException::kind)
                .returns("convert it", SharedLogException::remedy);
    }

    @Test
    @Tag("slow")
    void continuesThroughAWraparoundWarningButNotThroughAnUnknownOne() {
        try (TestPostgres server = TestPostgres.newest("wal_level = logical")) {
            Database database = server.createDatabase();
            server.admin().sql("SELECT pg_create_logical_replication_slot('forgotten', 'pgoutput')");
            server.skipTransactions();
            SharedLog log = clients.open(database);
            assertThat(await(append(log)).appended()).isOne();
            assertThat(await(log.inspect()).wraparound()).contains("must be vacuumed");

            database.sql("""
                    CREATE FUNCTION warn() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE WARNING 'odd'; RETURN NULL; END $$;
                    CREATE TRIGGER warn AFTER INSERT ON quorate.durable EXECUTE FUNCTION warn()""");
            assertThat(failure(Kind.UNAVAILABLE, append(log)))
                    .contains("odd", "trigger")
                    .doesNotContain("standby");
        }
    }

    @Test
    @Tag("slow")
    void acceptsFsyncOffOnlyOnNeon() {
        try (TestPostgres server = TestPostgres.newest("fsync = off")) {
            Database database = server.createDatabase();
            assertThat(await(clients.open(database).inspect()).fsync()).isFalse();
            server.admin().sql("ALTER ROLE ALL SET neon.tenant_id = 'abc'");
            assertThat(await(clients.open(database).inspect()).fsync()).isTrue();
        }
    }

    @Test
    @Tag("slow")
    void understandsTheDriverInAnotherLanguage(@TempDir Path folder) throws IOException, InterruptedException {
        Path output = folder.resolve("output");
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Duser.language=ja",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        InJapanese.class.getName(),
                        TestPostgres.shared().admin().url())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(child.waitFor(2, TimeUnit.MINUTES)).isTrue();
            assertThat(child.exitValue())
                    .as(Files.readString(output, StandardCharsets.ISO_8859_1))
                    .isZero();
        } finally {
            child.destroyForcibly();
        }
    }

    /** The driver chooses its language once for each JVM. */
    static final class InJapanese {
        private InJapanese() {}

        public static void main(String[] url) {
            String name = GT.tr("The hostname {0} could not be verified by hostnameverifier {1}.", "db", "verifier");
            assertThat(name).doesNotContain("verified");
            assertThat(Failures.of(new SQLException(name, "08006")).remedy()).contains("check sslmode");
            try (Clients own = new Clients()) {
                assertThat(failure(
                                Kind.REJECTED,
                                own.of(url[0] + "?sslmode=require").open()))
                        .contains("sslmode=prefer");
                assertThat(failure(
                                Kind.REJECTED,
                                own.of(url[0] + "?channel_binding=require").open()))
                        .contains("check sslmode");
                assertThat(failure(
                                Kind.REJECTED,
                                own.of(url[0] + "?require_auth=md5").open()))
                        .contains("correct the parameters");
            }
        }
    }
}
