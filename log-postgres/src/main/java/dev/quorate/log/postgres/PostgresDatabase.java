/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.raft.spi.LogDatabase;
import dev.quorate.raft.spi.SharedLog;
import java.util.Properties;
import javax.sql.DataSource;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A PostgreSQL database that holds the log of a store. It needs version 14 or later. Immutable; creating one does not
 * contact the database.
 */
@API(status = API.Status.STABLE)
public final class PostgresDatabase implements LogDatabase {
    private static final String DEFAULT_SCHEMA = "quorate";
    private static final int TIMEOUT_MILLIS = 10_000;

    private final Connector connector;
    private final String place;
    private final String schema;
    private final boolean notifies;

    private PostgresDatabase(Connector connector, String place, String schema, boolean notifies) {
        this.connector = connector;
        this.place = place;
        this.schema = schema;
        this.notifies = notifies;
    }

    /**
     * Returns the database of a URL.
     *
     * @param url begins with {@code jdbc:postgresql:}, {@code postgres://} or {@code postgresql://}
     * @return the database, with the schema {@code quorate}
     * @throws IllegalArgumentException if the URL is invalid
     */
    public static PostgresDatabase of(String url) {
        return of(url, null, null);
    }

    /**
     * Returns the database of a URL, with separate credentials. As in JDBC, those in the URL take precedence.
     *
     * @param url as for {@link #of(String)}
     * @param user the role, or null
     * @param password its password, or null
     * @return the database, with the schema {@code quorate}
     * @throws IllegalArgumentException if the URL is invalid
     */
    public static PostgresDatabase of(String url, @Nullable String user, @Nullable String password) {
        PostgresUrl parsed = new PostgresUrl(url);
        Properties properties = parsed.properties();
        if (user != null) {
            properties.putIfAbsent("user", user);
        }
        if (password != null) {
            properties.putIfAbsent("password", password);
        }
        return reachedBy(Connector.of(parsed.address(), properties, null), parsed.address());
    }

    /**
     * Returns the database of a data source that is reserved for Quorate. An instance keeps up to four of its
     * connections, and finally closes them physically. So do not pass the application's pool.
     *
     * @param source gives connections of pgjdbc; Quorate does not close it
     * @return the database, with the schema {@code quorate}
     */
    public static PostgresDatabase of(DataSource source) {
        return reachedBy(source::getConnection, source.getClass().getName());
    }

    static PostgresDatabase reachedBy(Connector connector, String place) {
        return new PostgresDatabase(connector, place, DEFAULT_SCHEMA, true);
    }

    /**
     * Chooses the schema. Each schema holds a separate store.
     *
     * @param name up to 63 ASCII letters, digits, underscores and hyphens; case-sensitive
     * @return a copy with that schema
     * @throws IllegalArgumentException if the name is invalid
     */
    public PostgresDatabase withSchema(String name) {
        if (!name.matches("(?!pg_)[\\w-]{1,63}")) {
            throw new IllegalArgumentException(
                    "the name of the database schema must have 1 to 63 ASCII letters, digits, underscores or hyphens, and must not begin with pg_");
        }
        return new PostgresDatabase(connector, place, name, notifies);
    }

    /**
     * Chooses whether instances wake each other with {@code NOTIFY}, as they do by default. Otherwise they only poll.
     *
     * @param enabled whether to send and receive notifications
     * @return a copy with that choice
     */
    public PostgresDatabase withNotifications(boolean enabled) {
        return new PostgresDatabase(connector, place, schema, enabled);
    }

    @Override
    @API(status = API.Status.INTERNAL)
    public SharedLog connect() {
        return connect(TIMEOUT_MILLIS);
    }

    SharedLog connect(int timeoutMillis) {
        return connect(timeoutMillis, new KnownStore());
    }

    private SharedLog connect(int timeoutMillis, KnownStore known) {
        return new PostgresLog(connector, new Schema(schema), notifies, timeoutMillis, known);
    }

    @Override
    @API(status = API.Status.INTERNAL)
    public LogDatabase pinned() {
        KnownStore known = new KnownStore();
        return new LogDatabase() {
            @Override
            public SharedLog connect() {
                return PostgresDatabase.this.connect(TIMEOUT_MILLIS, known);
            }

            @Override
            public String toString() {
                return PostgresDatabase.this.toString();
            }
        };
    }

    @Override
    public String toString() {
        return place + " (schema " + schema + ")";
    }
}
