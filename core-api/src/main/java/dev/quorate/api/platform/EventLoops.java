/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import java.util.concurrent.Executor;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Registry of event loops, so that a service can continue a request on the loop of its caller. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class EventLoops {
    private static final ThreadLocal<@Nullable Executor> CURRENT = new ThreadLocal<>();

    private EventLoops() {}

    /**
     * Declares an event loop. Its thread must never wait for a response, and must serve only one member.
     *
     * @param loop runs tasks in order on one thread, never inside the call that submits them
     */
    public static void declare(Executor loop) {
        loop.execute(() -> CURRENT.set(loop));
    }

    /**
     * Returns the event loop of the calling thread.
     *
     * @return null if the thread belongs to none
     */
    public static @Nullable Executor current() {
        return CURRENT.get();
    }
}
