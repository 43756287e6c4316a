/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.time.Duration;
import org.apiguardian.api.API;

/**
 * Timer of Raft, which counts ticks and does not use a clock.
 *
 * <p>Implemented by the server with a scheduler, and by simulations with simulated time. Called by the Raft node. The
 * task never blocks. Late ticks may be delivered together, but never more ticks than the elapsed time justifies: after
 * a pause of the process, a leader must not assume that its followers had time to answer.
 */
@API(status = API.Status.INTERNAL)
@FunctionalInterface
public interface Ticker {
    /** Stops a ticker. */
    interface Handle extends AutoCloseable {
        /** Stops the ticker. When it returns, the task is not running, unless the task is the caller. */
        @Override
        void close();
    }

    /**
     * Starts a ticker.
     *
     * @param interval time between two ticks
     * @param task called at each tick, on any thread, never concurrently
     * @return stops the ticker
     */
    Handle start(Duration interval, Runnable task);
}
