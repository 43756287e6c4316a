/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.namespace.Namespace;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The members with a namespace, and with ordered reads if they are requested. As in etcd, locks and elections are in no
 * namespace.
 *
 * @param namespace prefix of the keys of clients; may be empty
 * @param ordered whether a client never reads an older revision than before
 * @param latestRevision latest revision that a client has read
 */
record AdaptedUpstream(Upstream members, Namespace namespace, boolean ordered, AtomicLong latestRevision)
        implements Upstream {
    static Upstream of(Upstream members, ServiceOptions options) {
        return options.namespace().isEmpty() && !options.ordered()
                ? members
                : new AdaptedUpstream(
                        members, new Namespace(Bytes.utf8(options.namespace())), options.ordered(), new AtomicLong());
    }

    private boolean hasNamespace() {
        return !namespace.prefix().isEmpty();
    }

    @Override
    public Services services() {
        return members.services();
    }

    @Override
    public Kv kv(Caller caller) {
        Kv kv = members.kv(caller);
        Kv adapted = ordered ? new OrderedKv(kv, latestRevision) : kv;
        return hasNamespace() ? namespace.exceptRangeStreams(adapted) : adapted;
    }

    @Override
    public Leases leases(Caller caller) {
        Leases leases = members.leases(caller);
        return hasNamespace() ? namespace.of(leases) : leases;
    }

    @Override
    public Handle watch(Caller caller, WatchCreateRequest request, Responses responses) {
        if (!hasNamespace()) {
            return members.watch(caller, request, responses);
        }
        return members.watch(caller, namespace.add(request), new Responses() {
            @Override
            public void onResponse(WatchResponse response) {
                responses.onResponse(namespace.remove(response));
            }

            @Override
            public void onEnd(Throwable cause) {
                responses.onEnd(cause);
            }
        });
    }
}
