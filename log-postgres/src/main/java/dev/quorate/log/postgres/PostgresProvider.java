/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.api.text.FailureText;
import dev.quorate.raft.spi.LogDatabase;
import dev.quorate.raft.spi.SharedLogException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Finds the PostgreSQL database of a URL. */
@API(status = API.Status.INTERNAL)
public final class PostgresProvider implements LogDatabase.Provider {
    @Override
    public LogDatabase of(Supplier<String> url, @Nullable String passwordFile, String schema, boolean notifies) {
        Following connector = new Following(url, passwordFile == null ? null : Path.of(passwordFile));
        return PostgresDatabase.reachedBy(connector, connector.last.address)
                .withSchema(schema)
                .withNotifications(notifies);
    }

    private record Target(String url, String address, Connector connector) {
        static Target of(String url, @Nullable Path passwordFile) {
            PostgresUrl parsed = new PostgresUrl(url);
            if (passwordFile != null && parsed.properties().containsKey("password")) {
                throw new IllegalArgumentException(
                        "the database has a password in its URL and a password file: remove one of them");
            }
            return new Target(url, parsed.address(), Connector.of(parsed.address(), parsed.properties(), passwordFile));
        }
    }

    /** Opens each connection with the current URL. Thread-safe. */
    private static final class Following implements Connector {
        private final Supplier<String> url;
        private final @Nullable Path passwordFile;
        private volatile Target last;

        Following(Supplier<String> url, @Nullable Path passwordFile) {
            this.url = url;
            this.passwordFile = passwordFile;
            last = Target.of(url.get(), passwordFile);
        }

        private Connector current() {
            try {
                String text = url.get();
                if (!text.equals(last.url)) {
                    last = Target.of(text, passwordFile);
                }
                return last.connector;
            } catch (RuntimeException e) {
                throw new SharedLogException(
                        SharedLogException.Kind.UNAVAILABLE,
                        "the current connection settings are unusable: " + FailureText.of(e),
                        "correct the application's data source, or the source of its credentials");
            }
        }

        @Override
        public Connection open() throws SQLException {
            return current().open();
        }

        @Override
        public List<Connector> rotations() {
            return IntStream.range(0, last.connector.rotations().size())
                    .<Connector>mapToObj(index -> new Rotation(this, index))
                    .toList();
        }
    }

    /** A connector that tries one host first. Callers cache it, so it looks up the current URL on each use. */
    private record Rotation(Following source, int index) implements Connector {
        private Connector current() {
            List<Connector> all = source.current().rotations();
            return all.get(index % all.size());
        }

        @Override
        public Connection open() throws SQLException {
            return current().open();
        }

        @Override
        public Connection probe() throws SQLException {
            return current().probe();
        }
    }
}
