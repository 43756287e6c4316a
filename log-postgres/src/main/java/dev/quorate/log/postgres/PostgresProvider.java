/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.raft.spi.LogDatabase;
import java.nio.file.Path;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Finds the PostgreSQL database of a URL. */
@API(status = API.Status.INTERNAL)
public final class PostgresProvider implements LogDatabase.Provider {
    @Override
    public LogDatabase of(String url, @Nullable String passwordFile, String schema, boolean notifies) {
        PostgresUrl parsed = new PostgresUrl(url);
        if (passwordFile != null && parsed.properties().containsKey("password")) {
            throw new IllegalArgumentException(
                    "the database has a password in its URL and a password file: remove one of them");
        }
        Connector connector = Connector.of(
                parsed.address(), parsed.properties(), passwordFile == null ? null : Path.of(passwordFile));
        return PostgresDatabase.reachedBy(connector, parsed.address())
                .withSchema(schema)
                .withNotifications(notifies);
    }
}
