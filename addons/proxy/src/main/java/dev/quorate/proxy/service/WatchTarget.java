/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchFilter;
import java.util.List;

/**
 * Selection of events. Watchers with equal targets can share a watcher at a member.
 *
 * @param token token of the caller, because a member checks its permissions
 * @param range watched keys
 * @param prevKv whether events include the previous key-value pair
 * @param filters events to omit
 */
record WatchTarget(String token, KeyRange range, boolean prevKv, List<WatchFilter> filters) {
    static WatchTarget of(Caller caller, WatchCreateRequest request) {
        return new WatchTarget(caller.token(), request.range(), request.prevKv(), request.filters());
    }

    Caller caller() {
        return Caller.client(token, "", "");
    }

    /** Returns the request for a watcher that reports all events from a revision on. */
    WatchCreateRequest from(long revision) {
        return new WatchCreateRequest(range, revision, true, filters, prevKv, 0, false);
    }

    /** Omits the token, which must not be logged. */
    @Override
    public String toString() {
        return "WatchTarget[range=" + range + "]";
    }
}
