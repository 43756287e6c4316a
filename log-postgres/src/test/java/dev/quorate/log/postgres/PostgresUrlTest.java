/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.raft.spi.LogDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.Driver;

/** The settings that are checked without a database. */
class PostgresUrlTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            postgres://app@db/shop                              | db:5432/shop       | user=app
            "POSTGRESQL://app:a+b%40c@my_db:6543/shop?"          | my_db:6543/shop    | password=a+b@c
            postgres://app:p@s/s#w:o?rd@db/shop                  | db:5432/shop       | password=p@s/s#w:o?rd
            postgres://me@server:secret@db                      | db:5432/           | user=me@server
            postgres://db:1/a%20b+c?user=me@server              | db:1/a+b%2Bc       | user=me@server
            postgres://[::1]:1,b/shop?target_session_attrs=any  | [::1]:1,b:5432/shop | targetServerType=primary
            postgres:///?host=::1,b&port=1,2&dbname=shop&user=a | [::1]:1,b:2/shop    | user=a
            postgres://db/x?channel_binding=require&pgbouncer=1 | db:5432/x          | channelBinding=require
            postgres://db/x?options=-c%20a=b&connect_timeout=5  | db:5432/x          | options=-c a=b
            postgres://db/x?sslrootcert=system                  | db:5432/x          | sslmode=verify-full
            postgres://db/x?sslmode=require&sslrootcert=/ca.pem | db:5432/x          | sslmode=verify-ca
            jdbc:postgresql://db/shop?user=a&password=a+b%26    | db:5432/shop       | password=a b&
            jdbc:postgresql://app:secret@db/shop?ssl            | db:5432/shop       | ssl=true
            jdbc:postgresql://db/x?ssl=                         | db:5432/x          | sslmode=verify-full
            jdbc:postgresql://db/x?sslmode=require&sslrootcert=a | db:5432/x         | sslmode=require
            jdbc:postgresql://db/x?sslfactory=my.Own&sslkey=a   | db:5432/x          | sslfactory=my.Own
            postgres://db:1/x?port=1&application_name=a&fallback_application_name=b | db:1/x | ApplicationName=a
            jdbc:postgresql://db/x?sslMode=require              | db:5432/x          | sslmode=require
            postgres://db/x?requiressl=1&sslrootcert=a          | db:5432/x          | sslmode=verify-ca
            postgres://db/x?connect_timeout=-1                  | db:5432/x          | connectTimeout=0
            postgres://app@db/app?dbname=                       | db:5432/app        | user=app
            postgres://db/x?dbname=&user=a&user=&dbname=y&user=b | db:5432/y         | user=b
            jdbc:postgresql://db/x?sslrootcert=system&sslmode=disable | db:5432/x    | sslmode=disable
            jdbc:postgresql://db/x?sslMode=verify-ca&sslmode=verify-ca | db:5432/x   | sslmode=verify-ca
            postgres://a@db/x?ssl_min_protocol_version=TLSv1.2  | db:5432/x          | user=a
            jdbc:postgresql:shop?cloudSqlInstance=a:b           | localhost:5432/shop | cloudSqlInstance=a:b
            """)
    void readsUrlsAsPeoplePasteThem(String text, String address, String property) {
        PostgresUrl url = new PostgresUrl(" " + text + "\r\n");
        assertThat(url.address()).isEqualTo("jdbc:postgresql://" + address);
        assertThat(url.properties().entrySet()).map(Object::toString).contains(property);
        assertThat(Driver.parseURL(url.address(), url.properties())).isNotNull();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            jdbc:mysql://app:hunter@db/x                      | only supported database
            postgres:app:hunter@db/x                          | two slashes
            postgres://app:hunter/x                           | invalid host or port
            postgres://app:hunter@db:70000/x                  | invalid host or port
            postgres://app:hunter%@db/x                       | %25
            postgres://app:1?hunter=2@db/x                    | unsupported parameter:
            postgres://db/x?password=a&hunter                 | unsupported parameter:
            postgres://app:hunter@db/x?sslmod=require         | unsupported parameter, sslmod
            postgres://app:hunter@db/x?sslmode=yes            | verify-full
            postgres://db/x?password=hunter&sslcrl=a          | unsupported parameter, sslcrl
            postgres://db/x?sslrootcert=system&sslmode=prefer | needs sslmode=verify-full
            postgres://db/x?target_session_attrs=standby      | remove target_session_attrs
            postgres://db/x?replication=database              | remove replication
            postgres://db/x?gssencmode=require&sslnegotiation=direct | excludes gssencmode
            postgres://db/x?dbname=                           | empty parameter dbname
            postgres://db:1/x?port=2                          | host or port leads to another
            postgres://db:1/x?host=other                      | host or port leads to another
            jdbc:postgresql://db/x?PGHOST=other               | host or port leads to another
            jdbc:postgresql://db/x?sslcrl=a                   | unsupported parameter, sslcrl
            jdbc:postgresql://localhost/x?sslMode=verify-full | unsupported parameter, sslMode
            postgres:///x?host=/run/postgresql                | Unix sockets
            jdbc:postgresql://db/x;password=hunter            | separated by &
            jdbc:postgresql://db/x?user=a?password=hunter     | separated by &
            """)
    void namesTheFaultWithoutThePassword(String url, String fault) {
        assertThatThrownBy(() -> PostgresDatabase.of(url))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(fault)
                .hasMessageNotContaining("hunter")
                .hasNoCause();
    }

    @Test
    void rejectsAServiceThatLeadsToAnotherServer(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(
                folder.resolve("services"), "[a]\nhost=db\nport=1\nsslmode=require\nsslrootcert=ca\n");
        System.setProperty("org.postgresql.pgservicefile", file.toString());
        try {
            for (String url : List.of(
                    "jdbc:postgresql://?service=a",
                    "postgres:///?service=a",
                    "postgres://db/x?service=a",
                    "postgres://db:1/x?service=b")) {
                assertThatThrownBy(() -> new PostgresUrl(url), url).hasMessageContaining("parameter service");
            }
            assertThat(new PostgresUrl("postgres://db:1/x?service=a").properties())
                    .containsEntry("sslmode", "verify-ca");
            assertThat(new PostgresUrl("jdbc:postgresql://other/x?service=a").address())
                    .endsWith("other:5432/x");
        } finally {
            System.clearProperty("org.postgresql.pgservicefile");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            sslMode=verify-full    | ssl=true               | ssl=true&sslmode=require
            ssl_mode=verify-full   | sslrootcert=system     | sslmode=verify-full&sslmode=disable
            sslMode=verify-ca      | sslmode=verify-full    | ssl&sslfactory=org.postgresql.ssl.NonValidatingFactory
            SSLMODE=VERIFY-FULL    | sslmode=verify-full    | sslmode=verify-ca
            channelbinding=require | channelBinding=require | channelBinding=prefer
            requireauth=md5        | requireAuth=md5        | requireAuth=md5,password
            """)
    void onlyWarnsOfAMisspelledProtectionThatTheConnectionHasAnyway(String misspelled, String enough, String weaker) {
        String url = "jdbc:postgresql://db/x?" + misspelled + "&";
        String name = misspelled.substring(0, misspelled.indexOf('='));
        assertThat(new PostgresUrl(url + enough, Map.of()).warnings())
                .singleElement()
                .asString()
                .startsWith(name + " in the database URL is ignored");
        assertThatThrownBy(() -> new PostgresUrl(url + weaker, Map.of()))
                .hasMessageContaining("unsupported parameter, " + name);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        db.example/app                   |                      | verify-full
        localhost,db.example/app         |                      | verify-full
        127.0.0.1.example/app            |                      | verify-full
        localhost,127.0.0.2,[::1]:54/app |                      | prefer
        localhost/app?sslrootcert=ca.crt |                      | verify-full
        localhost/app                    | PGSSLROOTCERT=ca.crt | verify-full
        localhost/app                    | PGSSLMODE=verify-ca  | verify-ca
        db.example/app                   | PGSSLMODE=disable    | disable
        db.example/app?sslmode=prefer    | PGSSLMODE=verify-ca  | prefer
        localhost/app?ssl=true           | PGSSLMODE=verify-ca  | verify-full
        localhost/app?sslrootcert=system | PGSSLMODE=disable    | verify-full
        db.example/app?ssl=true          |                      | verify-full
        db.example/app?ssl=on            |                      | verify-full
        db.example/app?ssl=false         |                      | prefer
        """)
    void verifiesTheDatabaseUnlessItIsLocalOrAModeIsChosen(String place, @Nullable String variable, String mode) {
        Map<String, String> environment =
                variable == null ? Map.of() : Map.of(variable.split("=", 2)[0], variable.split("=", 2)[1]);
        for (String scheme : List.of("postgres://", "jdbc:postgresql://")) {
            PostgresUrl url = new PostgresUrl(scheme + place, environment);
            assertThat(url.properties().getProperty("sslmode", "prefer")).isEqualTo(mode);
            assertThat(url.warnings()).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        db/app                | require | ca.crt | verify-ca
        db/app?sslrootcert=a  | require | ''     | verify-ca
        db/app?sslmode=require | ''     | ca.crt | verify-ca
        db/app                | require | ''     | require
        """)
    void givesTheVariablesTheirMeaningInLibpq(String place, String mode, String authorities, String result) {
        for (String scheme : List.of("postgres://", "jdbc:postgresql://")) {
            var url = new PostgresUrl(scheme + place, Map.of("PGSSLMODE", mode, "PGSSLROOTCERT", authorities));
            assertThat(url.properties()).containsEntry("sslmode", result);
            assertThat(url.warnings()).isEmpty();
        }
    }

    @Test
    void namesAVariableWithAnUnknownMode() {
        assertThatThrownBy(() -> new PostgresUrl("postgres://db/app", Map.of("PGSSLMODE", "verify")))
                .hasMessageContaining("PGSSLMODE must be one of");
    }

    @Test
    void warnsOfEachIgnoredSetting() {
        var environment = Map.of("PGSSLMODE", "require", "PGPASSWORD", "hunter", "PGPASSFILE", "a", "PGDATA", "b");
        var url = new PostgresUrl(
                "jdbc:postgresql://db/x?sslmode=require&sslrootcert=a&keepalives_idle=5&passfile=b", environment);
        assertThat(url.warnings().toString())
                .contains("variables PGPASSWORD;", "sslrootcert has no", "keepalives_idle", "passfile")
                .doesNotContain("hunter");
        assertThat(new PostgresUrl("postgres://db/x", Map.of()).warnings()).isEmpty();
    }

    @Test
    void refusesTwoPasswordsAndUnsafeSchemas() {
        LogDatabase.Provider provider =
                ServiceLoader.load(LogDatabase.Provider.class).findFirst().orElseThrow();
        String url = "postgres://app:hunter@db/x";
        assertThat(provider.of(url, null, "a", true)).hasToString("jdbc:postgresql://db:5432/x (schema a)");
        assertThatThrownBy(() -> provider.of(url, "file", "a", true)).hasMessageContaining("remove one");
        for (String schema : List.of("", "a\"b", "a'b", "$$", "pg_temp", "a".repeat(64))) {
            assertThatThrownBy(() -> provider.of(url, null, schema, true)).hasMessageContaining("1 to 63");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "PostgreSQL 13.9 on x86_64, 13.9",
        "CockroachDB CCL v24.1.0, CockroachDB",
        "PostgreSQL 15.2-YB-2.25.0.0-b0, YugabyteDB"
    })
    void refusesOldAndForeignServersByName(String version, String name) {
        assertThatThrownBy(() -> Session.checkVersion(version)).hasMessageContaining(name);
    }
}
