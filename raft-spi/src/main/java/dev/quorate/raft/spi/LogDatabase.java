/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The database that holds the log of a store, in place of Raft. The module {@code quorate-log-postgres} creates one;
 * applications do not implement this interface. Its {@code toString} contains no password.
 */
@API(status = API.Status.STABLE)
public interface LogDatabase {
    /** Returns a new client, which has not contacted the database yet. The caller closes it. */
    @API(status = API.Status.INTERNAL)
    SharedLog connect();

    /**
     * Returns this database for the successive clients of one instance. They share what they know of its timelines.
     * Once one has opened a store, the others create none: they reject an empty schema and another store, and nothing
     * else.
     */
    @API(status = API.Status.INTERNAL)
    default LogDatabase pinned() {
        return this;
    }

    /** Finds the database of a URL. Loaded as a service. */
    @API(status = API.Status.INTERNAL)
    interface Provider {
        /**
         * Checks the settings, without contacting the database.
         *
         * @param url is called now, and for each connection
         * @param passwordFile the path of a file that is read for each connection
         * @param notifies whether instances wake each other; otherwise they only poll
         * @throws IllegalArgumentException if a setting is invalid; the message contains no password
         */
        LogDatabase of(Supplier<String> url, @Nullable String passwordFile, String schema, boolean notifies);

        /** Checks settings whose URL never changes. */
        default LogDatabase of(String url, @Nullable String passwordFile, String schema, boolean notifies) {
            return of(() -> url, passwordFile, schema, notifies);
        }
    }
}
