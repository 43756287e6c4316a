/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.ProxyServices;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.WatchMemory;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.platform.Metrics;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Services of a proxy for one caller. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class ProxyCore implements ProxyServices {
    private static final int WATCH_SECONDS_MAX = 3;

    /**
     * Parts that all callers share.
     *
     * @param upstream the members, with the options of the proxy
     * @param timer for repeated requests
     * @param cache responses to reads
     * @param leasing claims keys for linearizable reads; null for none
     * @param metrics counts hits and misses
     * @param watches shared watchers
     * @param health health of the cluster
     * @param registry registered proxies; null for none
     * @param self entry of this proxy in member lists; null for none
     * @param memberMetrics reads the metrics of a member
     */
    // More than seven components: private; only the fields that the views of all callers share
    private record Parts(
            Upstream upstream,
            Timer timer,
            KvCache cache,
            @Nullable Leasing leasing,
            ProxyMetrics metrics,
            SharedWatches watches,
            Health health,
            @Nullable ProxyList registry,
            @Nullable ProxyEntry self,
            Supplier<CompletableFuture<String>> memberMetrics,
            MemoryBudget memory) {}

    private final Parts parts;
    private final Caller caller;

    private ProxyCore(Parts parts, Caller caller) {
        this.parts = parts;
        this.caller = caller;
    }

    /**
     * Creates the services, and starts to watch the leader and to register the proxy.
     *
     * @param executor runs short tasks on one thread; its shutdown ends the proxy
     * @param nanos monotonic clock, in nanoseconds
     * @param metrics registry for the metrics of the proxy
     * @param memberMetrics reads the metrics of a member
     * @return the services for callers without a user
     */
    public static ProxyCore start(
            Upstream members,
            ServiceOptions options,
            ScheduledExecutorService executor,
            LongSupplier nanos,
            MemoryBudget memory,
            Metrics metrics,
            Supplier<CompletableFuture<String>> memberMetrics) {
        Timer timer = (task, delayMillis) -> executor.schedule(task, delayMillis, TimeUnit.MILLISECONDS);
        Upstream upstream = AdaptedUpstream.of(members, options);
        ProxyMetrics measured = new ProxyMetrics(metrics);
        memory.register(metrics);
        MemoryShare caches = memory.share(MemoryBudget.Use.CACHES);
        long cacheBytes = caches.limitBytes() / (options.leasingPrefix().isEmpty() ? 1 : 2);
        // Ordered reads need the revision of a member, so nothing is cached for them.
        KvCache cache = new KvCache(options.ordered() ? 0 : cacheBytes, caches.reservation(), nanos);
        measured.watchCache(cache);
        Caller anonymous = Caller.client("", "", "");
        LeaderWatch leader = new LeaderWatch(members, timer);
        leader.connect();
        ProxyEntry self = options.address().isEmpty() ? null : new ProxyEntry(options.address(), options.hostName());
        ProxyList registry = null;
        if (self != null && !options.registryPrefix().isEmpty()) {
            registry = new ProxyList(upstream, timer, options.registryPrefix(), self);
            registry.register(options.registryTtlSeconds());
        }
        Leasing leasing = null;
        if (!options.leasingPrefix().isEmpty()) {
            leasing = new Leasing(
                    upstream, timer, nanos, Bytes.utf8(options.leasingPrefix()), cacheBytes, caches.reservation());
            leasing.start();
        }
        Parts parts = new Parts(
                upstream,
                timer,
                cache,
                leasing,
                measured,
                new SharedWatches(upstream, timer, measured, new WatchMemory(memory)),
                new ClusterHealth(upstream.kv(anonymous), leader),
                registry,
                self,
                memberMetrics,
                memory);
        return new ProxyCore(parts, anonymous);
    }

    /**
     * Releases the keys that the proxy has claimed. Call it after the shutdown of the executor.
     *
     * @return completes when the members have deleted the claims
     */
    public CompletableFuture<?> stop() {
        return parts.leasing == null ? CompletableFuture.completedFuture(null) : parts.leasing.stop();
    }

    @Override
    public ProxyCore as(Caller client) {
        return new ProxyCore(parts, client);
    }

    @Override
    public ProxyCore asStream(Caller client) {
        return as(client);
    }

    @Override
    public Kv kv() {
        Kv kv = new CachedKv(
                parts.upstream.kv(caller), parts.cache, caller.token().isEmpty(), parts.metrics);
        return parts.leasing == null ? kv : parts.leasing.wrap(kv, caller);
    }

    @Override
    public Watches watches() {
        return onAvailable ->
                new ClientWatches(parts.watches, caller, parts.upstream.kv(caller), parts.timer, onAvailable);
    }

    @Override
    public Leases leases() {
        return parts.upstream.leases(caller);
    }

    @Override
    public Locks locks() {
        return parts.upstream.services().as(caller).locks();
    }

    @Override
    public Elections elections() {
        return parts.upstream.services().as(caller).elections();
    }

    @Override
    public Cluster cluster() {
        return new ProxyMembers(parts.upstream.services().as(caller).cluster(), parts.registry, parts.self);
    }

    @Override
    public Maintenance maintenance() {
        return parts.upstream.services().as(caller).maintenance();
    }

    @Override
    public Auth auth() {
        return parts.upstream.services().as(caller).auth();
    }

    @Override
    public Health health() {
        return parts.health;
    }

    @Override
    public MemoryBudget memory() {
        return parts.memory;
    }

    @Override
    public CompletableFuture<String> proxyHealth() {
        return ClusterHealth.read(kv()).thenCompose(failure -> {
            if (!failure.isEmpty()) {
                return CompletableFuture.completedFuture(failure);
            }
            CompletableFuture<String> created = new CompletableFuture<>();
            WatchStream stream = watches().open(() -> created.complete(""));
            stream.create(WatchCreateRequest.of(KeyRange.single(Bytes.utf8("a"))));
            return created.completeOnTimeout("WATCH TIMEOUT", WATCH_SECONDS_MAX, TimeUnit.SECONDS)
                    .whenComplete((result, none) -> stream.close());
        });
    }

    @Override
    public CompletableFuture<String> memberMetrics() {
        return parts.memberMetrics.get();
    }
}
