/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.SharedLogException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Logins with the keys and CAs that OpenSSL writes. The server reports which client certificate it has verified. */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TlsTest {
    private static final String FILES = """
            sign() { openssl req -x509 -key $1.key -subj /CN=$1 -out $1.crt ${2:+-CA $2.crt -CAkey $2.key} $3; }
            for name in ca other server ec leaf; do openssl ecparam -name prime256v1 -genkey -out $name.key; done
            openssl genrsa -traditional -out rsa.key
            openssl genpkey -algorithm ed25519 -out ed.key
            sign ca; sign other; sign ec ca; sign rsa ca; sign ed ca; sign leaf rsa
            sign server ca '-addext subjectAltName=IP:127.0.0.1'
            cat leaf.key leaf.crt rsa.crt > chain.pem
            cat other.crt ca.key ca.crt > bundle.pem
            openssl x509 -in ca.crt -outform DER -out ca.der
            openssl crl2pkcs7 -nocrl -certfile ca.crt -out ca.p7b
            openssl pkcs8 -topk8 -in rsa.key -nocrypt -outform DER -out rsa.pk8
            openssl pkcs8 -topk8 -in rsa.key -v1 PBE-SHA1-3DES -passout pass:word -outform DER -out locked.pk8
            openssl pkcs8 -topk8 -in rsa.key -passout pass:word -out locked.key
            openssl pkcs12 -export -name user -in rsa.crt -inkey rsa.key -passout pass:word -out rsa.p12
            mkdir -p home/.postgresql; cd home/.postgresql
            cp ../../other.crt root.crt; cp ../../ec.crt postgresql.crt; cp ../../ec.key postgresql.key
            """;

    @AutoClose
    private final TestPostgres server = TestPostgres.newest("ssl_ca_file = 'ca.crt'");

    private Path folder = Path.of("");

    @BeforeAll
    void enableTls(@TempDir Path temporary) throws IOException, InterruptedException {
        folder = temporary;
        Path errors = folder.resolve("errors");
        Process script = new ProcessBuilder("sh", "-ec", FILES)
                .directory(folder.toFile())
                .redirectError(errors.toFile())
                .start();
        assertThat(script.waitFor(1, TimeUnit.MINUTES) && script.exitValue() == 0)
                .as(Files.readString(errors))
                .isTrue();
        Path data = Path.of(server.admin().sql("SHOW data_directory"));
        for (String file : List.of("ca.crt", "server.crt", "server.key")) {
            Files.setOwner(Files.copy(folder.resolve(file), data.resolve(file)), Files.getOwner(data));
        }
        server.set("ssl", "on");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            sslcert=~rsa.crt&sslkey=~rsa.key                       | TLS /CN=rsa
            sslcert=~ec.crt&sslkey=~ec.key                         | TLS /CN=ec
            sslcert=~ed.crt&sslkey=~ed.key                         | TLS /CN=ed
            sslcert=~chain.pem&sslkey=~chain.pem                   | TLS /CN=leaf
            sslcert=~rsa.crt&sslkey=~rsa.pk8                       | TLS /CN=rsa
            sslcert=~rsa.crt&sslkey=~locked.pk8&sslpassword=word   | TLS /CN=rsa
            sslkey=~rsa.p12&sslpassword=word                       | TLS /CN=rsa
            sslkey=~rsa.p12&sslpassword=wrong                      | REJECTED cannot use sslkey=.*check sslpassword
            sslcert=~rsa.crt&sslkey=~locked.key&sslpassword=word   | REJECTED cannot use sslkey=.*openssl pkey.*
            sslcert=~rsa.crt&sslkey=~ec.key                        | REJECTED cannot use sslkey=.*not the key of.*
            sslcert=~missing&sslkey=~ec.key                        | REJECTED cannot use sslcert=.*
            sslmode=verify-full&sslrootcert=~bundle.pem            | TLS
            sslmode=verify-full&sslrootcert=~ca.der                | TLS
            sslmode=verify-full&sslrootcert=~ca.p7b                | TLS
            sslmode=verify-ca&sslrootcert=~other.crt               | REJECTED .*PKIX.*
            sslmode=verify-ca&sslrootcert=~ca.key                  | REJECTED cannot use sslrootcert=.*
            sslrootcert=system&sslcert=~ec.crt&sslkey=~ec.key      | REJECTED .*PKIX.*
            """)
    void readsTheFormatsOfLibpqAndOfTheDriver(String parameters, String outcome) throws SQLException {
        assertThat(login(server.admin().url() + "?" + parameters, folder)).matches(outcome);
        assertThat(login(server.admin().jdbcUrl() + "&" + parameters, folder)).matches(outcome);
    }

    @Test
    void followsTheDefaultsOfLibpqOnlyInItsUrls() throws SQLException {
        String url = server.admin().url();
        Path home = folder.resolve("home");
        assertThat(login(url + "?ssl=true", folder)).isEqualTo("TLS");
        assertThat(login(url + "?sslmode=disable&ssl=true", folder)).isEqualTo("TLS");
        assertThat(login(url + "?sslmode=require", home)).contains("PKIX");
        assertThat(login(url + "?sslmode=require&sslrootcert=~ca.crt", home)).isEqualTo("TLS /CN=ec");
        assertThat(login(server.admin().jdbcUrl() + "&sslmode=require", home)).isEqualTo("TLS");
    }

    @Test
    void namesTheDefaultAuthoritiesOnlyIfTheyRejectTheCertificate() throws SQLException {
        String url = server.admin().url();
        Path home = folder.resolve("home");
        for (String parameters : List.of("sslmode=require", "sslmode=verify-full", "ssl=true")) {
            assertThat(login(url + "?" + parameters, home))
                    .startsWith("REJECTED")
                    .contains(home.resolve(".postgresql/root.crt").toString(), "PKIX", "sslrootcert=FILE");
        }
        assertThat(login(url + "?sslmode=require&sslrootcert=~other.crt", home))
                .contains("PKIX")
                .doesNotContain("root.crt");
    }

    @Test
    void verifiesTheServerDespiteAMisspelledMode() throws SQLException {
        String url = server.admin().jdbcUrl() + "&ssl=true&sslMode=verify-full&sslrootcert=";
        assertThat(login(url + "~ca.crt", folder)).isEqualTo("TLS");
        assertThat(login(url + "~other.crt", folder)).contains("PKIX");
    }

    @Test
    void enforcesAMinimumOfTls13WithEachFactory() throws SQLException {
        String minimum = "&ssl_min_protocol_version=TLSv1.3";
        String jdbc = server.admin().jdbcUrl() + "&sslmode=require";
        List<String> urls = List.of(
                jdbc,
                jdbc + "&sslfactory=org.postgresql.ssl.NonValidatingFactory",
                server.admin().url() + "?sslmode=verify-full&sslrootcert=~ca.crt");
        for (String url : urls) {
            assertThat(login(url + minimum, folder)).isEqualTo("TLS");
        }
        assertThat(login(jdbc + minimum + "&sslrootcert=system", folder)).contains("PKIX");
        assertThat(login(jdbc + minimum + "&sslmode=verify-ca&sslrootcert=~other.crt", folder))
                .contains("PKIX");
        server.set("ssl_max_protocol_version", "TLSv1.2");
        try {
            for (String url : urls) {
                assertThat(login(url, folder)).isEqualTo("TLS");
                assertThat(login(url + minimum, folder)).startsWith("REJECTED").contains("protocol_version");
            }
        } finally {
            server.set("ssl_max_protocol_version", "");
        }
    }

    @Test
    void checksTheHostNameOnlyForVerifyFull() throws SQLException {
        String url = server.admin().url().replace("127.0.0.1", "localhost") + "?sslrootcert=~ca.crt&sslmode=";
        assertThat(login(url + "verify-ca", folder)).isEqualTo("TLS");
        assertThat(login(url + "verify-full", folder)).startsWith("REJECTED").contains("localhost");
    }

    @Test
    void trustsTheDefaultAuthoritiesThatTheLauncherNames() throws SQLException {
        String url = server.admin().url() + "?sslrootcert=system";
        Map<String, String> settings = Map.of(
                "quorate.authorities.file",
                folder + "/ca.crt",
                "javax.net.ssl.keyStore",
                folder + "/rsa.p12",
                "javax.net.ssl.keyStorePassword",
                "word");
        settings.forEach(System::setProperty);
        try {
            assertThat(login(url, folder)).isEqualTo("TLS /CN=rsa");
            assertThat(login(url + "&sslcert=~ec.crt&sslkey=~ec.key", folder)).isEqualTo("TLS /CN=ec");
        } finally {
            settings.keySet().forEach(System::clearProperty);
        }
    }

    private String login(String text, Path home) throws SQLException {
        PostgresUrl url = new PostgresUrl(text.replace("~", folder + "/"), Map.of("HOME", home.toString()));
        try (Connection connection =
                        Connector.of(url.address(), url.properties(), null).open();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(
                        "SELECT concat_ws(' ', 'TLS', client_dn) FROM pg_stat_ssl WHERE ssl AND pid = pg_backend_pid()")) {
            return row.next() ? row.getString(1) : "plaintext";
        } catch (SharedLogException e) {
            return e.kind() + " " + FailureText.of(e) + "; " + e.remedy();
        }
    }
}
