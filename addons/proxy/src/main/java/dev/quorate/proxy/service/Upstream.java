/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import org.apiguardian.api.API;

/**
 * The members behind the proxy. Each request goes to one of those that can be reached, with the token of the caller.
 * Failures of a member and of the connection are {@link dev.quorate.api.error.EtcdException}s. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public interface Upstream {
    /** Returns all services as the members have them. */
    Services services();

    /** Returns the key-value service. */
    Kv kv(Caller caller);

    /** Returns the lease service. A lease has one renewal in flight at a time. */
    Leases leases(Caller caller);

    /**
     * Creates a watcher with a connection of its own to a member that knows a leader. The connection ends when the
     * member loses its leader.
     *
     * @param responses receives the responses in order, one at a time
     * @return cancels the watcher when it is run; no response follows
     */
    Handle watch(Caller caller, WatchCreateRequest request, Responses responses);

    /** A watcher at a member. */
    interface Handle extends Runnable {
        /** Requests a response with watcher id -1 and the revision of the member, which may drop the request. */
        void requestProgress();
    }

    /** Receives the responses to a watcher. Methods must not block. */
    interface Responses {
        /** Called for each response. */
        void onResponse(WatchResponse response);

        /**
         * Called once when the connection has ended, unless the watcher was canceled.
         *
         * @param cause an {@link dev.quorate.api.error.EtcdException}
         */
        void onEnd(Throwable cause);
    }
}
