/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.text.FailureText;
import java.util.List;
import org.apiguardian.api.API;

/**
 * The failures after which the library tries again, and its pauses. All three kinds of work repeat {@code UNAVAILABLE}.
 * They differ in the rest:
 *
 * <ul>
 *   <li>A blocking call to an embedded member has a caller that waits. It adds only a dropped proposal, and repeats no
 *       write that may have been applied. The calls to a remote cluster are repeated by its client instead.
 *   <li>A watch or view only reads. It adds a timeout, too many requests, and an old revision of the permissions.
 *   <li>A lock, election or registration must not leave its key behind, and its calls may be applied twice. It adds the
 *       failures of a watch, a compacted revision, a member that is not the leader, and the codes that name no cause:
 *       {@code CANCELED}, {@code ABORTED}, {@code INTERNAL} and {@code UNKNOWN}.
 * </ul>
 *
 * <p>A stopped member or closed client ends the first two. The third ends only if the member is embedded, which
 * {@code Attempts} decides.
 */
@API(status = API.Status.INTERNAL)
public final class Transients {
    /** Pause of a blocking call. It does not grow, because the call has a deadline. */
    public static final long CALL_PAUSE_NANOS = 20_000_000;

    private static final long WATCH_PAUSE_NANOS = 20_000_000;
    private static final long RECIPE_PAUSE_NANOS = 50_000_000;
    private static final int DOUBLINGS_MAX = 5;
    private static final String UNAVAILABLE_PREFIX = "rpc error: code = Unavailable ";
    private static final String STOPPED_PREFIX = EtcdError.STOPPED.text() + "; ";

    /** Errors that {@link #ofRecipe} retries, but that are permanent for an unchanged request. */
    private static final List<EtcdError> LASTING = List.of(
            EtcdError.COMPACTED,
            EtcdError.NO_PASSWORD_USER,
            EtcdError.PASSWORD_TOO_LONG,
            EtcdError.TOKEN_VERIFY_ONLY,
            EtcdError.UNKNOWN_METHOD);

    private Transients() {}

    /** Returns whether a blocking call to an embedded member is repeated. */
    public static boolean ofBlockingCall(Throwable failure, boolean write) {
        return failure instanceof EtcdException known
                && !known.is(EtcdError.STOPPED)
                && !known.isOutvoted()
                && (known.code() == StatusCode.UNAVAILABLE || known.is(EtcdError.PROPOSAL_DROPPED))
                && !(write && known.isOutcomeUnknown());
    }

    /** Returns whether the same request may succeed later. If a member has stopped, that needs a remote client. */
    public static boolean mayPass(Throwable failure, boolean remote) {
        return EtcdException.causeOf(failure) instanceof EtcdException known
                && ofRecipe(known)
                && (remote || !known.is(EtcdError.STOPPED))
                && LASTING.stream().noneMatch(known::is);
    }

    /** Returns whether a watch or view continues. */
    static boolean ofWatch(Throwable failure) {
        return failure instanceof EtcdException known
                && !known.is(EtcdError.STOPPED)
                && (known.code() == StatusCode.UNAVAILABLE
                        || known.code() == StatusCode.DEADLINE_EXCEEDED
                        || isTooManyRequests(known)
                        || known.is(EtcdError.AUTH_OLD_REVISION));
    }

    /** Returns whether a waiting Lock or Campaign RPC retries a read. It cannot replace an outdated auth token. */
    static boolean ofQueue(Throwable failure) {
        return failure instanceof EtcdException known
                && ofWatch(known)
                && !known.is(EtcdError.AUTH_OLD_REVISION)
                && !known.isOutvoted();
    }

    /** Returns whether the check of a remote store's history is repeated. Only a closed client cancels it. */
    static boolean ofCheck(Throwable failure) {
        return ofRecipe(failure) && ((EtcdException) EtcdException.causeOf(failure)).code() != StatusCode.CANCELED;
    }

    /** Returns whether a call of a lock, election or registration is repeated. */
    static boolean ofRecipe(Throwable failure) {
        if (!(EtcdException.causeOf(failure) instanceof EtcdException known)) {
            return false;
        }
        return switch (known.code()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELED, ABORTED, INTERNAL, UNKNOWN -> true;
            // also the code of a full store and of a message that is too large
            case RESOURCE_EXHAUSTED -> isTooManyRequests(known);
            default ->
                known.is(EtcdError.COMPACTED) // each attempt reads the current revision
                        || known.is(EtcdError.NOT_LEADER)
                        || known.is(EtcdError.AUTH_OLD_REVISION);
        };
    }

    /** A member that is short of memory also resets a stream with unread responses. gRPC names that only in a text. */
    private static boolean isTooManyRequests(EtcdException failure) {
        return EtcdError.REQUEST_TOO_MANY_REQUESTS.text().equals(failure.getMessage())
                || FailureText.of(failure).contains("ENHANCE_YOUR_CALM");
    }

    /** Returns the reason for a watcher that ends with {@code UNAVAILABLE}, as {@link #ofCancelReason} reads it. */
    public static String cancelReasonOf(EtcdException failure) {
        if (!failure.is(EtcdError.STOPPED)) {
            return UNAVAILABLE_PREFIX + "desc = " + failure.getMessage();
        }
        return failure.reason().isEmpty() ? EtcdError.STOPPED.text() : STOPPED_PREFIX + failure.reason();
    }

    /** Returns the failure that the reason of a canceled watcher names, with or without the prefix of grpc-go. */
    static EtcdException ofCancelReason(String reason) {
        if (reason.equals(FullHeap.TEXT)) {
            return FullHeap.failure();
        } else if (reason.equals(EtcdException.OUTVOTED)) {
            return EtcdException.outvoted();
        } else if (reason.startsWith(STOPPED_PREFIX)) {
            return EtcdError.STOPPED.exception().refused(reason.substring(STOPPED_PREFIX.length()));
        }
        for (EtcdError error : EtcdError.values()) {
            if (reason.equals(error.text()) || reason.endsWith(" desc = " + error.text())) {
                return error.exception();
            }
        }
        return reason.isEmpty()
                ? EtcdError.WATCH_CANCELED.exception()
                : new EtcdException(
                        reason.startsWith(UNAVAILABLE_PREFIX) ? StatusCode.UNAVAILABLE : StatusCode.UNKNOWN, reason);
    }

    /** Returns the pause of a watch or view after a number of earlier attempts: 20 ms, doubling up to 640 ms. */
    static long watchPauseNanos(int attempts) {
        return WATCH_PAUSE_NANOS << Math.min(attempts, DOUBLINGS_MAX);
    }

    /** Returns the pause of a lock, election or registration: 50 ms, doubling up to 1.6 s. */
    static long recipePauseNanos(int attempts) {
        return RECIPE_PAUSE_NANOS << Math.min(attempts, DOUBLINGS_MAX);
    }
}
