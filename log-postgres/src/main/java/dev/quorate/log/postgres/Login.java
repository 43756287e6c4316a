/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.api.text.Utf8Text;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;

/** Connects to the first suitable host of a list. Its failures do not contain the password. */
final class Login implements Connector {
    /** This setting is always on in a standby. */
    private static final String READ_ONLY = "SELECT pg_catalog.current_setting('transaction_read_only')::boolean";

    private final List<String> hosts;
    private final String database;
    private final Properties settings;
    private final @Nullable Path passwordFile;

    Login(List<String> hosts, String database, Properties settings, @Nullable Path passwordFile) {
        this.hosts = hosts;
        this.database = database;
        this.settings = settings;
        this.passwordFile = passwordFile;
    }

    @Override
    public Connection open() {
        Properties properties = properties();
        Exception failure;
        try {
            return connectToPrimary(String.join(",", hosts), properties);
        } catch (SQLException | RuntimeException e) {
            failure = e;
        }
        // The driver reports only the last host's failure. If that host is down or a standby, another has the cause.
        // It also takes a host's role from the login, where a pooler may report the role of an earlier time.
        // And all hosts share its connectTimeout, so a host that never answers leaves no time for the later ones.
        properties.putAll(Map.of("connectTimeout", "1", "socketTimeout", "1", "targetServerType", "any"));
        for (int i = 0; hosts.size() > 1 && i < hosts.size(); i++) {
            try {
                return connectToPrimary(hosts.get(i), properties);
            } catch (SQLException | RuntimeException e) {
                failure = Failures.findsNoPrimary(failure) && !Failures.isUnreachable(e) ? e : failure;
            }
        }
        throw Failures.ofLogin(TlsParameters.explain(failure, properties), properties.getProperty("password", ""));
    }

    /** If the URL offers a choice of hosts, asks the server whether it accepts writes. */
    private Connection connectToPrimary(String servers, Properties properties) throws SQLException {
        Connection connection = connect(servers, properties);
        try {
            if (hosts.size() > 1 && new Session(connection).query(READ_ONLY, row -> row.getBoolean(1))) {
                throw new SQLException("no server in the URL fits targetServerType=primary", "08001");
            }
            return connection;
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    @Override
    public Connection probe() {
        Properties properties = properties();
        properties.putAll(Map.of("connectTimeout", "3", "socketTimeout", "3", "targetServerType", "any"));
        try {
            return connect(hosts.get(0), properties);
        } catch (SQLException | RuntimeException e) {
            throw Failures.ofLogin(e, properties.getProperty("password", ""));
        }
    }

    private Connection connect(String servers, Properties properties) throws SQLException {
        return Objects.requireNonNull(
                new Driver().connect("jdbc:postgresql://" + servers + "/" + database, properties));
    }

    private Properties properties() {
        Properties properties = (Properties) settings.clone();
        if (passwordFile != null) {
            properties.setProperty("password", readPassword(passwordFile));
        }
        return properties;
    }

    private static String readPassword(Path file) {
        String fault;
        try {
            List<String> lines = Utf8Text.decode(ReadLimit.PASSWORD.readAndClose(Files.newInputStream(file)))
                    .lines()
                    .filter(line -> !line.isBlank())
                    .toList();
            if (lines.size() == 1) {
                return lines.get(0);
            }
            fault = file + (lines.isEmpty() ? " is empty" : " has several lines");
        } catch (IOException | IllegalArgumentException e) {
            fault = (e instanceof FileSystemException ? "" : file + ": ") + FailureText.of(e);
        }
        throw new SharedLogException(
                Kind.REJECTED,
                "cannot read the database's password file: " + fault,
                "name a readable file that holds only the password");
    }
}
