/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.SharedLogException;
import dev.quorate.raft.spi.SharedLogException.Kind;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.postgresql.PGStatement;

/** A connection in autocommit mode to a supported server. Only {@link #abort} may be called by a second thread. */
final class Session {
    private static final int OLDEST_VERSION = 14;
    private static final Pattern VERSION = Pattern.compile("PostgreSQL (\\d{1,4})");
    private static final Pattern DERIVED =
            Pattern.compile("-YB-|Redshift|Greenplum|Cloudberry|Materialize|RisingWave|QuestDB|CrateDB|openGauss");

    /** Without this prefix, Pgpool may send a query to a standby. */
    private static final String ON_PRIMARY = "/*NO LOAD BALANCE*/";

    private final Connection connection;
    private boolean direct;

    /** Reads a result that is at its first row. */
    interface Reader<T> {
        T read(ResultSet row) throws SQLException;
    }

    Session(Connection connection) {
        this.connection = connection;
    }

    void prepare(int timeoutMillis) throws SQLException {
        if (!connection.isWrapperFor(PGConnection.class)) {
            throw new SharedLogException(
                    Kind.REJECTED,
                    "the DataSource has the driver " + connection.getMetaData().getDriverName(),
                    Failures.SUPPORTED + ", with the driver pgjdbc");
        }
        connection.setNetworkTimeout(Runnable::run, timeoutMillis);
        connection.setAutoCommit(true);
        checkVersion(query("SELECT pg_catalog.version()", row -> row.getString(1)));
        int announced = connection.unwrap(PGConnection.class).getBackendPID();
        direct = query("SELECT pg_catalog.pg_backend_pid()", row -> row.getInt(1) == announced);
    }

    static void checkVersion(String version) {
        Matcher number = VERSION.matcher(version);
        if (!number.lookingAt()
                || Integer.parseInt(number.group(1)) < OLDEST_VERSION
                || DERIVED.matcher(version).find()) {
            throw new SharedLogException(
                    Kind.REJECTED,
                    "the database server is not supported: " + version.replace("-YB-", " YugabyteDB "),
                    Failures.SUPPORTED);
        }
    }

    /**
     * Returns whether the backend serves only this connection. A pooler announces a process ID of its own, and would
     * pass prepared statements and notifications on to its other clients.
     */
    boolean isDirect() {
        return direct;
    }

    /** Runs a statement that returns at least one row. */
    <T> T query(String sql, Reader<T> reader, Object... arguments) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(ON_PRIMARY + sql)) {
            statement.unwrap(PGStatement.class).setPrepareThreshold(direct ? 1 : 0);
            statement.setQueryTimeout(0); // a timeout would cancel the wait for the standby
            for (int i = 0; i < arguments.length; i++) {
                statement.setObject(i + 1, arguments[i] instanceof Bytes bytes ? bytes.toArray() : arguments[i]);
            }
            try (ResultSet result = statement.executeQuery()) {
                if (!result.next()) {
                    throw new SQLException("no result of " + sql);
                }
                return reader.read(result);
            }
        }
    }

    void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.unwrap(PGStatement.class).setPrepareThreshold(0);
            statement.setQueryTimeout(0);
            statement.execute(sql);
        }
    }

    List<String> awaitNotifications(int millis) throws SQLException {
        PGNotification[] received = connection.unwrap(PGConnection.class).getNotifications(millis);
        return received == null
                ? List.of()
                : Stream.of(received).map(PGNotification::getParameter).toList();
    }

    /** Closes the socket, and cancels nothing. With TLS, it may block as long as a write does. */
    void abort() {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException | RuntimeException ignored) {
            // It is closed already.
        }
    }

    /** Also ends the physical connection of a pool, which has our settings and may lead to a former primary. */
    void close() {
        try (connection) {
            if (connection.unwrap(PGConnection.class) instanceof Connection physical) {
                physical.close();
            }
        } catch (SQLException | RuntimeException ignored) {
            // It is broken, and no call depends on it.
        }
    }
}
