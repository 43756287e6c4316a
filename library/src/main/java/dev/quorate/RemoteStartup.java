/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.recipe.ConnectionProbes;
import dev.quorate.recipe.WorkLog;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The wait of {@link QuorateBuilder#open} for a remote store. */
final class RemoteStartup {
    private RemoteStartup() {}

    /** Waits until the store answers a linearizable read. Closes the client after a failure. */
    static void await(Context context, Duration limit) {
        try {
            awaitAnswer(context, TimeUnit.NANOSECONDS.convert(limit));
        } catch (RuntimeException | Error e) {
            context.close();
            throw e;
        }
    }

    private static void awaitAnswer(Context context, long nanos) {
        var outage = context.client().store.outage();
        WorkLog log = new WorkLog(context.scheduler(), () -> "the first connection to the store", outage);
        try {
            context.await(ConnectionProbes.firstAnswer(context.services(), context.scheduler(), log), nanos);
            log.succeeded();
        } catch (InterruptedException e) {
            throw Context.interrupted(e, false);
        } catch (TimeoutException e) {
            String cause = outage.get();
            throw new QuorateException(
                    "the store was not ready within " + TimeUnit.NANOSECONDS.toMillis(nanos) + " ms; "
                            + (cause.isEmpty() ? "in a cluster, a majority of the members must run" : cause),
                    e);
        }
    }
}
