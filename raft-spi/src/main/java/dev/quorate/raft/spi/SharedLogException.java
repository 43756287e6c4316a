/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/** A failed call of a {@link SharedLog}. It has no cause, because a driver's exception may contain a password. */
@API(status = API.Status.INTERNAL)
public final class SharedLogException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** A running instance retries after each kind. */
    public enum Kind {
        /** The database is unreachable, busy, full or restarting. A startup waits for it. */
        UNAVAILABLE,
        /** The settings do not fit: password, database, privileges, version, or a standby. A startup fails. */
        REJECTED,
        /** The tables are corrupt, or hold no complete store, another store, or a newer format. */
        UNUSABLE
    }

    private final Kind kind;
    private final String remedy;

    /** @param message the innermost cause */
    public SharedLogException(Kind kind, String message, String remedy) {
        super(message);
        this.kind = kind;
        this.remedy = remedy;
    }

    public Kind kind() {
        return kind;
    }

    public String remedy() {
        return remedy;
    }
}
