/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire.rpc;

import dev.quorate.api.memory.ResponseMemory;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Ends a call whose client has stopped reading its response. Confined to the event loop of the call. */
@API(status = API.Status.INTERNAL)
public final class ReaderTimeout {
    private static final int SECONDS_MAX = 300;

    /** Limit while other calls may lack memory. */
    private static final int SECONDS_MAX_IF_NEEDED = 5;

    private final ResponseMemory memory;
    private final Function<Runnable, Future<?>> inOneSecond;
    private final Runnable expired;
    private @Nullable Future<?> timer;
    private boolean waiting;
    private int seconds;

    /**
     * Creates a timeout that does not run yet.
     *
     * @param memory reservation of the call
     * @param inOneSecond schedules a task on the event loop
     * @param expired ends the call
     */
    public ReaderTimeout(ResponseMemory memory, Function<Runnable, Future<?>> inOneSecond, Runnable expired) {
        this.memory = memory;
        this.inOneSecond = inOneSecond;
        this.expired = expired;
    }

    /** Called when bytes begin to wait for the client, and when it has taken some of them. */
    public void restart() {
        waiting = true;
        seconds = 0;
        if (timer == null) {
            timer = inOneSecond.apply(this::tick);
        }
    }

    /** Called when the client waits for the server. */
    public void pause() {
        waiting = false;
    }

    /** Called when the call has ended. */
    public void stop() {
        pause();
        if (timer != null) {
            timer.cancel(false);
        }
    }

    private void tick() {
        timer = null;
        if (!waiting) {
            return;
        }
        seconds++;
        if (seconds > (memory.isShareNeeded() ? SECONDS_MAX_IF_NEEDED : SECONDS_MAX)) {
            expired.run();
        } else {
            timer = inOneSecond.apply(this::tick);
        }
    }
}
