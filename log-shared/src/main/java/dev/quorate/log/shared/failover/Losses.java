/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.failover;

import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Counts and reports the occasions on which the database has lost rows that this instance had applied. */
@API(status = API.Status.INTERNAL)
public final class Losses {
    private static final long REPORT_NANOS = TimeUnit.MINUTES.toNanos(15);

    private @Nullable Problem last;
    private long lastNanos;
    private long count;
    private boolean recovering; // from a witnessed loss, which may take several reloads

    public void witnessed(String cause, long now) {
        if (!recovering) {
            report(cause, now);
            count++;
            recovering = true;
        }
    }

    public void suspected(long revision, long now) {
        if (!recovering) {
            report(
                    "the database may have lost writes up to revision " + revision
                            + ": it was restarted, restored or idle while this instance was away, and no longer has the history to check them",
                    now);
        }
    }

    public void recovered() {
        recovering = false;
    }

    private void report(String cause, long now) {
        last = ProblemCode.DATABASE_LOSS.of(cause);
        lastNanos = now;
    }

    public long count() {
        return count;
    }

    public void addProblem(List<Problem> found, long now) {
        if (last != null && now - lastNanos < REPORT_NANOS) {
            found.add(last);
        }
    }
}
