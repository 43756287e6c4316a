/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.error;

import java.util.concurrent.CompletionException;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Expected failure of a request, with the status code and text that clients receive. It has no stack trace, because it
 * is part of the API and not an error of the program.
 */
@API(status = API.Status.STABLE)
public final class EtcdException extends RuntimeException {
    /** Text of {@link #outvoted}, and the cancel reason of that member's watchers. */
    @API(status = API.Status.INTERNAL)
    public static final String OUTVOTED = "a majority has outvoted the data of this member, so it serves no clients;"
            + " use another member, and run \"quoratectl doctor\"";

    /** What gRPC sends for {@link #outvoted}. etcd's Go client retries a write elsewhere only after such a text. */
    @API(status = API.Status.INTERNAL)
    public static final String OUTVOTED_IN_GRPC = "there is no connection available";

    private static final long serialVersionUID = 1L;

    private final StatusCode code;
    private final boolean unprocessed;
    private final @Nullable String reason;

    /** Creates the exception of a listed error. */
    public EtcdException(EtcdError error) {
        this(error.code(), error.text());
    }

    /**
     * Creates an exception with a text that contains values.
     *
     * @param text text for clients
     */
    public EtcdException(StatusCode code, String text) {
        this(code, text, false, null);
    }

    private EtcdException(StatusCode code, @Nullable String text, boolean unprocessed, @Nullable String reason) {
        super(text, null, false, false);
        this.code = code;
        this.unprocessed = unprocessed;
        this.reason = reason;
    }

    /**
     * Returns the failure that a {@link java.util.concurrent.CompletableFuture} has wrapped.
     *
     * @param failure failure that a callback of the future has received
     * @return its cause if it is a {@link CompletionException} with one, otherwise {@code failure} itself
     */
    public static Throwable causeOf(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** Returns the refusal of a member that knows its data to be wrong. */
    @API(status = API.Status.INTERNAL)
    public static EtcdException outvoted() {
        return new EtcdException(StatusCode.UNAVAILABLE, OUTVOTED, true, null);
    }

    /** Returns whether this has the text of {@link #outvoted}. */
    @API(status = API.Status.INTERNAL)
    public boolean isOutvoted() {
        return OUTVOTED.equals(getMessage());
    }

    /** Returns the status code. */
    public StatusCode code() {
        return code;
    }

    /**
     * Returns whether this is a given error.
     *
     * @return true if code and text are equal
     */
    public boolean is(EtcdError error) {
        return code == error.code() && error.text().equals(getMessage());
    }

    /** Returns the same failure for a request that is known not to have been processed. */
    public EtcdException unprocessed() {
        return new EtcdException(code, getMessage(), true, reason);
    }

    /**
     * Returns the same failure for a request that the member has refused without a change.
     *
     * @param cause explains the refusal to a caller in the same process; other clients receive only the text
     */
    @API(status = API.Status.INTERNAL)
    public EtcdException refused(String cause) {
        return new EtcdException(code, getMessage(), true, cause);
    }

    /** Returns the explanation of a {@linkplain #refused refusal}; otherwise an empty string. */
    @API(status = API.Status.INTERNAL)
    public String reason() {
        return reason == null ? "" : reason;
    }

    /**
     * Returns whether a write that has failed in this way may have taken effect, or may still do so. If not, it was
     * refused or never sent. {@link EtcdError#NO_SPACE} from a remote member leaves it open, because that may report it
     * after the change.
     */
    public boolean isOutcomeUnknown() {
        return !unprocessed
                && switch (code) {
                    case CANCELED, DEADLINE_EXCEEDED, UNAVAILABLE, INTERNAL, RESOURCE_EXHAUSTED, ABORTED -> true;
                    case UNKNOWN -> !isListed() || is(EtcdError.TIMEOUT_LEADER_TRANSFER);
                    default -> false;
                };
    }

    private boolean isListed() {
        for (EtcdError error : EtcdError.values()) {
            if (is(error)) {
                return true;
            }
        }
        return false;
    }
}
