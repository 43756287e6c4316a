/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.rpc.Method;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Starts calls with the options of one view of a client.
 *
 * @param token token of a caller; null for the client's own
 * @param limitNanos time limit of a call, {@link #NO_LIMIT} or {@link #DEFAULT_LIMIT}
 * @param memory reservation of the responses
 * @param awaitsLeader whether calls wait while no endpoint has a leader
 */
record Calls(Session session, @Nullable String token, long limitNanos, ResponseMemory memory, boolean awaitsLeader) {
    static final long NO_LIMIT = -1;
    private static final long DEFAULT_LIMIT = -2;

    Calls(Session session) {
        this(session, null, DEFAULT_LIMIT, ResponseMemory.UNLIMITED, true);
    }

    /** Converts a duration so that sums with the time cannot overflow. */
    static long nanos(Duration duration) {
        return Math.clamp(TimeUnit.NANOSECONDS.convert(duration), 0, Long.MAX_VALUE / 4);
    }

    Calls as(@Nullable String callerToken) {
        return new Calls(session, callerToken, limitNanos, memory, awaitsLeader);
    }

    Calls limited(long nanos) {
        return new Calls(session, token, nanos, memory, awaitsLeader);
    }

    Calls within(ResponseMemory reservation) {
        return new Calls(session, token, limitNanos, reservation, awaitsLeader);
    }

    Calls failingWithoutLeader() {
        return new Calls(session, token, limitNanos, memory, false);
    }

    /** Returns these calls without the time limit of the settings, for a request that may take any time. */
    Calls patient() {
        return limitNanos == DEFAULT_LIMIT ? limited(NO_LIMIT) : this;
    }

    /** Returns the time limit of a call, or {@link #NO_LIMIT}. */
    long timeLimitNanos() {
        Duration configured = session.settings.timeLimit();
        return limitNanos != DEFAULT_LIMIT ? limitNanos : configured.isZero() ? NO_LIMIT : nanos(configured);
    }

    /** Sends a request that only a member with a leader can serve. */
    <Q, A> CompletableFuture<A> call(Method<Q, A> method, Q request) {
        return call(method, request, method.idempotent(), true);
    }

    /** Sends a request that a member may serve without a leader. */
    <Q, A> CompletableFuture<A> local(Method<Q, A> method, Q request) {
        return call(method, request, method.idempotent(), false);
    }

    <Q, A> CompletableFuture<A> call(Method<Q, A> method, Q request, boolean repeatable, boolean needsLeader) {
        return new UnaryCall<>(this, method, request, repeatable, needsLeader).start();
    }
}
