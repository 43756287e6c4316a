/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The futures and streams that have not ended. Thread-safe. */
final class OpenCalls {
    /** A future or a stream. */
    interface Call {
        /** Ends it with "server stopped". May be called twice. */
        void stop();
    }

    private final Set<Call> calls = ConcurrentHashMap.newKeySet();
    private volatile boolean stopped;

    /** Adds a call, and stops it if it comes too late. */
    void add(Call call) {
        calls.add(call);
        if (stopped) {
            call.stop();
        }
    }

    void remove(Call call) {
        calls.remove(call);
    }

    boolean isStopped() {
        return stopped;
    }

    void stop() {
        stopped = true;
        calls.forEach(Call::stop);
    }
}
