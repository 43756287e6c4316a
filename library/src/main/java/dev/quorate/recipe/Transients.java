/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;

/** Failures of a read or a watcher that a later attempt may not meet. */
final class Transients {
    private static final long FIRST_DELAY_NANOS = 20_000_000;
    private static final int DOUBLINGS_MAX = 5;

    private Transients() {}

    /** Returns whether a failure is transient. A stopped member and a closed client are final. */
    static boolean includes(Throwable failure) {
        return failure instanceof EtcdException known
                && !known.is(EtcdError.STOPPED)
                && (known.code() == StatusCode.UNAVAILABLE
                        || known.code() == StatusCode.DEADLINE_EXCEEDED
                        || EtcdError.REQUEST_TOO_MANY_REQUESTS.text().equals(known.getMessage())
                        || known.is(EtcdError.AUTH_OLD_REVISION));
    }

    /** Returns the failure that the reason of a canceled watcher names, with or without the prefix of grpc-go. */
    static EtcdException ofCancelReason(String reason) {
        for (EtcdError error : EtcdError.values()) {
            if (reason.equals(error.text()) || reason.endsWith(" desc = " + error.text())) {
                return error.exception();
            }
        }
        return reason.isEmpty()
                ? EtcdError.WATCH_CANCELED.exception()
                : new EtcdException(
                        reason.startsWith("rpc error: code = Unavailable ")
                                ? StatusCode.UNAVAILABLE
                                : StatusCode.UNKNOWN,
                        reason);
    }

    /** Returns the delay after a number of earlier attempts: 20 ms, doubling up to 640 ms. */
    static long delayNanos(int attempts) {
        return FIRST_DELAY_NANOS << Math.min(attempts, DOUBLINGS_MAX);
    }
}
