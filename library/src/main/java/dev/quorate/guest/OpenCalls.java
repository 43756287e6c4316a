/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.guest;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import java.util.List;
import java.util.Set;

/** The futures and streams that have not ended. Thread-safe. */
final class OpenCalls {
    /** A future or a stream. */
    interface Call {
        /** Ends it with the {@linkplain OpenCalls#failure failure}. May be called twice. */
        void stop();

        /** Returns whether a member that stops still answers it. */
        default boolean isDrained() {
            return false;
        }
    }

    private final Set<Call> calls;
    private volatile EtcdException failure = EtcdError.STOPPED.exception();
    private volatile boolean stopped;
    private volatile boolean aborted; // also the calls that are drained

    /** Keeps the calls in a thread-safe set, and stops them in its order. */
    OpenCalls(Set<Call> calls) {
        this.calls = calls;
    }

    /** Adds a call, and stops it if it comes too late. */
    void add(Call call) {
        calls.add(call);
        if (stopped && (aborted || !call.isDrained())) {
            call.stop();
        }
    }

    void remove(Call call) {
        calls.remove(call);
    }

    boolean isStopped() {
        return stopped;
    }

    /** Returns the error with which calls end after the stop. */
    EtcdException failure() {
        return failure;
    }

    /** Stops the calls that a member does not answer before it stops. */
    void drain(EtcdException cause) {
        failure = cause;
        stopped = true;
        List.copyOf(calls).stream().filter(call -> !call.isDrained()).forEach(Call::stop);
    }

    void stop(EtcdException cause) {
        failure = cause;
        aborted = true;
        stopped = true;
        List.copyOf(calls).forEach(Call::stop);
    }
}
