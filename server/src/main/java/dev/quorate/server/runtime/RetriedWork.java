/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.runtime;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.text.FailureText;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Log of background work that is retried: one line when it begins to fail, and one when it recovers. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class RetriedWork {
    private final Logger log;
    private final String action;
    private final AtomicBoolean failing = new AtomicBoolean();

    /** @param action completes the words "failed to" */
    public RetriedWork(Logger log, String action) {
        this.log = log;
        this.action = action;
    }

    /** Called after each attempt, with null if it has succeeded. */
    public void report(@Nullable Throwable failure) {
        boolean failed = failing.getAndSet(failure != null);
        if (failure != null && !failed) {
            log.atWarn()
                    .addKeyValue("error", FailureText.of(EtcdException.causeOf(failure)))
                    .log("failed to " + action);
        } else if (failure == null && failed) {
            log.info("able to {} again", action);
        }
    }
}
