/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.model.WatchCancelRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchProgressRequest;
import dev.quorate.api.model.WatchRequest;
import dev.quorate.api.model.WatchResponse;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Watchers that share one queue of responses.
 *
 * <p>The caller pulls the responses. The size of the queue in bytes is bounded. A watcher that does not fit is served
 * from storage when there is room again, so no event is lost.
 *
 * <p>When an embedded member or a client stops, its application is signalled. Each watcher is then canceled with the
 * text of {@link dev.quorate.api.error.EtcdError#STOPPED}. A stream without watchers gets one such response, with id
 * -1.
 *
 * <p>Thread-safe, except that {@link #poll} must be called by one thread at a time.
 */
@API(status = API.Status.STABLE)
public interface WatchStream extends AutoCloseable {
    /** Creates a watcher. The response, whether success or failure, is returned by {@link #poll}. */
    void create(WatchCreateRequest request);

    /** Cancels a watcher. The response is returned by {@link #poll}. An unknown id is ignored. */
    void cancel(long watchId);

    /**
     * Requests a response with watcher id -1 and the current revision. It is sent only if all watchers have received
     * all events up to that revision.
     */
    void requestProgress();

    /**
     * Executes a request of the protocol.
     *
     * @param request the request; null, for an unknown kind, is ignored as in etcd
     */
    default void serve(@Nullable WatchRequest request) {
        switch (request) {
            case WatchCreateRequest create -> create(create);
            case WatchCancelRequest cancel -> cancel(cancel.watchId());
            case WatchProgressRequest _ -> requestProgress();
            case null -> {}
        }
    }

    /**
     * Removes the next response from the queue.
     *
     * @return the response; null if the queue is empty
     */
    @Nullable
    WatchResponse poll();

    /**
     * Returns the approximate size of the response that {@link #poll} would return. A transport asks before it polls,
     * so that it encodes a response only when it has room for it.
     *
     * @return size in bytes; 0 if the queue is empty or the size is unknown
     */
    @API(status = API.Status.INTERNAL)
    default long nextBytes() {
        return 0;
    }

    /**
     * Returns how long a transport should wait before it polls, so that a stream that stays behind sends fewer and
     * larger responses. The transport asks before each poll, and again after the pause; no callback follows.
     *
     * @param nowNanos the time of a monotonic clock
     * @return the pause; 0 for none
     */
    @API(status = API.Status.INTERNAL)
    default long pauseNanos(long nowNanos) {
        return 0;
    }

    /**
     * Asks a stream that resumes its watchers on new connections to repeat a watcher's creation response each time,
     * before further events. The store behind the new connection may have another history. A creation that has waited
     * through an outage is answered twice too.
     *
     * @return whether this is such a stream; false for the stream of a member
     */
    @API(status = API.Status.INTERNAL)
    default boolean reportResumptions() {
        return false;
    }

    /**
     * Returns whether the stream waits to resume on a new connection, so that its silence says nothing of the store.
     */
    @API(status = API.Status.INTERNAL)
    default boolean isResuming() {
        return false;
    }

    /** Cancels all watchers and discards pending responses. */
    @Override
    void close();
}
