/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A call has failed. Unless this is an {@link UnknownOutcomeException}, the call has changed nothing. The stack trace
 * is that of the caller; the cause is the store's {@link EtcdException}, or an {@link InterruptedException}.
 */
@API(status = API.Status.EXPERIMENTAL)
public class QuorateException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. */
    public QuorateException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** Returns the status code of the store; {@code CANCELED} after an interrupt, and otherwise {@code UNKNOWN}. */
    public StatusCode code() {
        if (getCause() instanceof EtcdException failure) {
            return failure.code();
        }
        return getCause() instanceof InterruptedException ? StatusCode.CANCELED : StatusCode.UNKNOWN;
    }

    /** Returns whether the store has answered with a given error, such as {@link EtcdError#PERMISSION_DENIED}. */
    public boolean is(EtcdError error) {
        return getCause() instanceof EtcdException failure && failure.is(error);
    }
}
