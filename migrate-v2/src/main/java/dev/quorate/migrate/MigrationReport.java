/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Result of a migration.
 *
 * @param keys number of migrated keys
 * @param index index of the v2 store
 * @param omitted v2 data that was not migrated, in the order in which it was found
 * @param mayLackPuts always false, since a migration applies the writes of the v3 API that are only in the log
 */
@API(status = API.Status.STABLE)
public record MigrationReport(long keys, long index, List<Omitted> omitted, boolean mayLackPuts) {
    /** Copies the list. */
    public MigrationReport {
        omitted = List.copyOf(omitted);
    }

    /** Reason why a node was not migrated. */
    public enum Reason {
        /** The name begins with an underscore. Nodes below it are omitted, too. */
        HIDDEN("hidden"),
        /** Keys of the v3 API have no directories. */
        EMPTY_DIRECTORY("empty directory"),
        /** The node has a TTL, and such nodes are to be omitted. */
        TTL("ttl"),
        /** A user of the v2 API. */
        USER("user"),
        /** A role of the v2 API. */
        ROLE("role");

        private final String text;

        Reason(String text) {
            this.text = text;
        }

        /**
         * Returns the reason as text.
         *
         * @return a short noun phrase
         */
        public String text() {
            return text;
        }
    }

    /**
     * Omitted data.
     *
     * @param name path of the node, or name of the user or role
     */
    public record Omitted(Reason reason, String name) {}

    /** Counts omitted data. */
    public long count(Reason reason) {
        return omitted.stream().filter(each -> each.reason() == reason).count();
    }
}
