/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.recipe.Transients;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * A call has failed. Unless this is an {@link UnknownOutcomeException}, the call has changed nothing. The stack trace
 * is that of the caller; the cause is the store's {@link EtcdException}, an {@link InterruptedException}, or the
 * {@link TimeoutException} of a {@linkplain QuorateBuilder#startLimit start limit}.
 */
@API(status = API.Status.STABLE)
public class QuorateException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final boolean remote;

    /** Creates the exception. */
    public QuorateException(String message, @Nullable Throwable cause) {
        this(message, cause, false);
    }

    QuorateException(String message, @Nullable Throwable cause, boolean remote) {
        super(message, cause);
        this.remote = remote;
    }

    /** Returns the same failure of a write, with the current stack trace. */
    QuorateException copy() {
        String text = Objects.requireNonNull(getMessage());
        return switch (this) {
            case UnknownOutcomeException _ -> new UnknownOutcomeException(text, getCause(), remote);
            case HoldLostException _ -> new HoldLostException(text);
            default -> new QuorateException(text, getCause(), remote);
        };
    }

    /**
     * Returns whether the failure may be transient, so that the same call can succeed later: a timeout, a lost
     * connection, an election or an overloaded member. It is false for a rejection, such as a missing permission or a
     * full store, and after an interrupt, a compaction, a lost lock or the shutdown of an embedded member.
     *
     * <p>This does not say that a retry is safe. After an {@link UnknownOutcomeException}, a retry can apply a write
     * twice, unless the write has a {@linkplain Txn#commitOnce(String, java.time.Duration) receipt}.
     */
    public boolean mayPass() {
        Throwable cause = getCause();
        return cause instanceof TimeoutException || (cause != null && Transients.mayPass(cause, remote));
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
