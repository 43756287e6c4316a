/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;

/**
 * Remote procedure calls between members, apart from Raft messages. Examples are lease keep-alives, which only the
 * leader can process, promotions of learners, and queries for hashes and versions.
 *
 * <p>Implemented by peer transports, called by the server. Thread-safe; methods do not block. A call is executed at
 * most once. If the connection is lost, the caller does not know whether it was executed.
 *
 * <p>Names and encoding are up to the caller. The HTTP transport uses etcd's own requests for the names in
 * {@link PeerCallNames}, so that members of etcd understand them.
 */
@API(status = API.Status.STABLE)
public interface PeerCalls {
    /** Serves the calls with one name. */
    @FunctionalInterface
    interface Handler {
        /**
         * Serves a call. Called on any thread; must not block.
         *
         * @return the response; fails with a {@link PeerCallException} if the call is rejected
         */
        CompletionStage<Bytes> answer(Bytes request);
    }

    /**
     * Calls another member.
     *
     * @param timeoutNanos time limit for the response
     * @return the response; fails with a {@link PeerCallException}
     */
    CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos);

    /**
     * Registers a handler. Must be called before {@link PeerTransport#start}.
     *
     * @param name name of the calls
     * @param handler serves the calls
     * @throws IllegalStateException if there is already a handler with this name
     */
    void handle(String name, Handler handler);
}
