/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.runtime;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Log of background work that is retried: one line when it begins to fail, and one when it recovers. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class RetriedWork {
    public static final long NOT_LEADING = -1;

    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(7); // automatic compaction retries in six

    private final Logger log;
    private final String action;
    private LongSupplier nanos = () -> 0;
    private LongSupplier term = () -> 0; // constant if the work does not depend on leadership
    private @Nullable String cause; // of the last attempt
    private long failedTerm;
    private long firstNanos;
    private long lastNanos;
    private long pauseNanos; // between the last two failures

    /** @param action completes the words "failed to" */
    public RetriedWork(Logger log, String action) {
        this.log = log;
        this.action = action;
    }

    /** Lists the work as a problem of the member while it keeps failing. */
    public synchronized void listIn(Environment environment) {
        nanos = environment.clock()::monotonicNanos;
        environment.problems().watch(this::problems);
    }

    /**
     * Like {@link #listIn}, for work that only the leader does. Failures in different terms do not add up, because an
     * election fails any attempt, and no success need lie between two elections.
     *
     * @param leadingTerm the term in which this member leads, or {@link #NOT_LEADING}
     */
    public synchronized void listWhileLeading(Environment environment, LongSupplier leadingTerm) {
        term = leadingTerm;
        listIn(environment);
    }

    /** Called after each attempt, with null if it has succeeded. */
    public synchronized void report(@Nullable Throwable failure) {
        boolean failed = cause != null;
        cause = failure == null ? null : FailureText.withRemedy(EtcdException.causeOf(failure));
        if (failure != null) {
            long now = nanos.getAsLong();
            long current = term.getAsLong();
            boolean again = failed && current == failedTerm && current != NOT_LEADING;
            firstNanos = again ? firstNanos : now;
            pauseNanos = again ? now - lastNanos : 0;
            lastNanos = now;
            failedTerm = current;
        }
        if (failure != null && !failed) {
            log.atWarn().addKeyValue("error", cause).log("failed to " + action);
        } else if (failure == null && failed) {
            log.info("able to {} again", action);
        }
    }

    /** An election fails any attempt once. Work whose retries have stopped is no longer needed. */
    private synchronized List<Problem> problems() {
        boolean retried =
                nanos.getAsLong() - lastNanos < Math.max(QUIET_NANOS, Math.min(2 * pauseNanos, PAUSE_NANOS_MAX));
        return cause != null && retried && lastNanos - firstNanos >= LASTING_NANOS && term.getAsLong() == failedTerm
                ? List.of(ProblemCode.TASKS_FAILING.of(action, "it keeps failing to " + action + ": " + cause))
                : List.of();
    }
}
