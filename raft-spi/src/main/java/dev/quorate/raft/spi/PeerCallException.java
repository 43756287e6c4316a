/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.io.Serial;
import org.apiguardian.api.API;

/** Failure of a call to another member. */
@API(status = API.Status.STABLE)
public final class PeerCallException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1;

    /** Reason of the failure. */
    public enum Reason {
        /** The member is unknown or not connected. The call was not executed. */
        UNREACHABLE,
        /** The call has timed out or the connection was lost. The call may have been executed. */
        UNKNOWN_OUTCOME,
        /** The member has no handler for the call. */
        NOT_HANDLED,
        /** The member has rejected the call. The message contains its reason. */
        REFUSED
    }

    private final Reason reason;

    /**
     * Creates an exception.
     *
     * @param reason reason of the failure
     * @param message description for the log
     */
    public PeerCallException(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    /** Returns the reason of the failure. */
    public Reason reason() {
        return reason;
    }
}
