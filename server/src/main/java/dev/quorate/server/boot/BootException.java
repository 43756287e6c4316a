/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Thrown when a member cannot start. The message is for the operator. The stored data is unchanged. */
@API(status = API.Status.STABLE)
public final class BootException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean inUse;

    /**
     * Creates the exception.
     *
     * @param message reason, with the values involved and a remedy
     */
    public BootException(String message) {
        this(message, null);
    }

    /**
     * Creates the exception.
     *
     * @param message reason, with the values involved and a remedy
     * @param cause the cause; null if there is none
     */
    public BootException(String message, @Nullable Throwable cause) {
        this(message, cause, false);
    }

    private BootException(String message, @Nullable Throwable cause, boolean inUse) {
        super(message, cause);
        this.inUse = inUse;
    }

    /** Creates the exception for a directory that another member has locked. */
    @API(status = API.Status.INTERNAL)
    public static BootException inUse(String message) {
        return new BootException(message, null, true);
    }

    /**
     * Returns whether another member holds the lock of a directory.
     *
     * @return true if a retry can succeed after that member has stopped
     */
    public boolean isInUse() {
        return inUse;
    }
}
