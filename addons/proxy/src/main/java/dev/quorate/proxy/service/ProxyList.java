/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.logging.Logs;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * List of the proxies of a cluster, in keys below a prefix that they share. The entry of this proxy has a lease, so it
 * disappears with the proxy. Thread-safe.
 */
final class ProxyList {
    private static final Logger LOG = Logs.of(ProxyList.class);
    private static final long RETRY_MILLIS = 1000;

    private final Kv kv;
    private final Leases leases;
    private final Timer timer;
    private final String prefix;
    private final ProxyEntry self;

    /**
     * Creates the list.
     *
     * @param upstream the members
     * @param timer renews the lease
     * @param prefix prefix of the keys, without a trailing slash
     * @param self entry of this proxy
     */
    ProxyList(Upstream upstream, Timer timer, String prefix, ProxyEntry self) {
        Caller caller = Caller.client("", "", "");
        this.kv = upstream.kv(caller);
        this.leases = upstream.leases(caller);
        this.timer = timer;
        this.prefix = prefix;
        this.self = self;
    }

    /** Adds the entry of this proxy, and again whenever its lease has expired. */
    void register(int ttlSeconds) {
        leases.grant(new LeaseGrantRequest(ttlSeconds, 0))
                .thenCompose(lease -> kv.put(
                                PutRequest.of(Bytes.utf8(prefix + "/" + self.address()), Bytes.utf8(self.encode()))
                                        .withLease(lease.id()))
                        .thenApply(stored -> lease))
                .whenComplete((lease, failure) -> {
                    if (failure != null) {
                        LOG.atWarn().addKeyValue("error", failure.getMessage()).log("failed to create a session");
                        timer.schedule(() -> register(ttlSeconds), RETRY_MILLIS);
                    } else {
                        LOG.atInfo()
                                .addKeyValue("addr", self.address())
                                .addKeyValue("lease-ttl", ttlSeconds)
                                .log("registered session with lease");
                        renewLater(lease.id(), ttlSeconds);
                    }
                });
    }

    private void renewLater(long lease, int ttlSeconds) {
        timer.schedule(
                () -> leases.keepAlive(lease).whenComplete((response, failure) -> {
                    if (failure == null && response.ttlSeconds() > 0) {
                        renewLater(lease, ttlSeconds);
                    } else {
                        LOG.warn("session expired; possible network partition or server restart");
                        timer.schedule(() -> register(ttlSeconds), RETRY_MILLIS);
                    }
                }),
                TimeUnit.SECONDS.toMillis(ttlSeconds) / 3);
    }

    /** Returns the registered proxies as members. */
    CompletableFuture<List<Member>> members() {
        RangeRequest read = RangeRequest.builder(KeyRange.prefix(Bytes.utf8(prefix + "/")))
                .serializable(true)
                .build();
        return kv.range(read).thenApply(response -> {
            List<Member> members = new ArrayList<>();
            response.kvs().forEach(entry -> {
                try {
                    ProxyEntry proxy = ProxyEntry.decode(entry.value().toUtf8());
                    members.add(new Member(0, proxy.name(), List.of(), List.of(proxy.address()), false));
                } catch (IOException e) {
                    LOG.atWarn()
                            .addKeyValue("key", entry.key().toUtf8())
                            .addKeyValue("error", e.getMessage())
                            .log("unmarshal endpoint update failed");
                }
            });
            return members;
        });
    }
}
