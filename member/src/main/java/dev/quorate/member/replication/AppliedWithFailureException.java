/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/** Reports that a command was applied although its client receives an error. Has no stack trace. */
@API(status = API.Status.INTERNAL)
public final class AppliedWithFailureException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient CompletableFuture<?> reported;
    private final RuntimeException failure;

    /**
     * Creates the exception.
     *
     * @param reported completes when the error may be sent to the client
     * @param failure the error for the client
     */
    public AppliedWithFailureException(CompletableFuture<?> reported, RuntimeException failure) {
        super(failure.getMessage(), null, false, false);
        this.reported = reported;
        this.failure = failure;
    }

    public CompletableFuture<?> reported() {
        return reported;
    }

    public RuntimeException failure() {
        return failure;
    }
}
