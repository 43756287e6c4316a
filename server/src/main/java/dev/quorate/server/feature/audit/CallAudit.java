/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.text.FailureText;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Records the calls of one caller. Thread-safe.
 *
 * @param log receives the lines
 * @param users returns the user of a caller; empty if there is none or its token is not valid
 */
record CallAudit(AuditLog log, Caller caller, Function<Caller, String> users) {
    /** Reasons for which a call is denied. Other failures do not depend on the caller. */
    private static final List<EtcdError> DENIALS = List.of(
            EtcdError.PERMISSION_DENIED,
            EtcdError.INVALID_AUTH_TOKEN,
            EtcdError.USER_EMPTY,
            EtcdError.AUTH_FAILED,
            EtcdError.NO_PASSWORD_USER,
            EtcdError.AUTH_OLD_REVISION);

    /** Returns an audit that keeps the current user of the caller, even if its token becomes invalid. */
    CallAudit identified() {
        String user = users.apply(caller);
        return user.isEmpty() ? this : new CallAudit(log, caller, same -> user);
    }

    /** Records a call that changes something. Returns the future itself, so that the caller can cancel the request. */
    <T> CompletableFuture<T> change(
            Subject subject, CompletableFuture<T> result, Function<? super T, ResponseHeader> header) {
        String user = users.apply(caller); // the call may invalidate the token
        result.whenComplete((response, failure) -> record(
                subject,
                user,
                failure,
                response == null ? 0 : header.apply(response).revision()));
        return result;
    }

    /** Records a call that only reads, if it is denied. */
    <T> CompletableFuture<T> read(Subject subject, CompletableFuture<T> result) {
        result.whenComplete((response, failure) -> denied(subject, failure));
        return result;
    }

    /** Records a failed call, if it was denied. */
    void denied(Subject subject, @Nullable Throwable failure) {
        if (failure != null && isDenial(EtcdException.causeOf(failure))) {
            record(subject, "", failure, 0);
        }
    }

    private static boolean isDenial(Throwable cause) {
        return cause instanceof EtcdException known && DENIALS.stream().anyMatch(known::is);
    }

    private void record(Subject subject, String user, @Nullable Throwable failure, long revision) {
        AuditEntry.Outcome outcome = AuditEntry.Outcome.OK;
        String error = "";
        if (failure != null) {
            Throwable cause = EtcdException.causeOf(failure);
            outcome = isDenial(cause) ? AuditEntry.Outcome.DENIED : AuditEntry.Outcome.FAILED;
            error = Subject.cut(textOf(cause));
        }
        // When the call began, this member may not have applied the login yet.
        String known = Subject.cut(user.isEmpty() ? users.apply(caller) : user);
        log.add(new AuditEntry(log.wallMillis(), known, caller.address(), subject, outcome, error, revision));
    }

    /** Returns the message of an expected failure. Others may contain a part of the request. */
    private static String textOf(Throwable cause) {
        if (cause instanceof CancellationException) {
            return "canceled";
        }
        return cause instanceof EtcdException
                ? FailureText.of(cause)
                : cause.getClass().getSimpleName();
    }
}
