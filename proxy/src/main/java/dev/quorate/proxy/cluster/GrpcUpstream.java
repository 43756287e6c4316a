/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Locks;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.proxy.service.Upstream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.apiguardian.api.API;

/** The members of a cluster over gRPC. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class GrpcUpstream implements Upstream, AutoCloseable {
    /** Maximum number of renewal streams, one per token. Beyond it, the least recently used stream is closed. */
    private static final int RENEWALS_MAX = 1000;

    /** Maximum total length of their tokens, which the proxy cannot check. */
    private static final int TOKEN_CHARS_MAX = 4 << 20;

    private final ConnectionSettings settings;
    private final Endpoints endpoints;
    private final WatchIntake intake;
    private final MemoryShare responseShare;
    private final Map<String, Renewals> renewals = new LinkedHashMap<>(16, 0.75f, true); // by token; guarded by itself
    private long tokenChars; // guarded by the renewals

    private GrpcUpstream(ConnectionSettings settings, MemoryBudget memory, Executor executor) {
        this.intake = new WatchIntake(memory.share(MemoryBudget.Use.WATCHES), executor);
        this.responseShare = memory.share(MemoryBudget.Use.RESPONSES);
        this.settings = settings;
        this.endpoints = new Endpoints(settings);
    }

    /**
     * Creates the channels, which connect on first use.
     *
     * @param urls endpoints of the members, with or without a scheme; at least one
     * @param settings settings of the connections
     * @param memory counts the watch responses and snapshots that arrive
     * @param executor runs short tasks
     * @return the members
     * @throws IllegalArgumentException if an endpoint is malformed
     */
    public static GrpcUpstream connect(
            List<String> urls, ConnectionSettings settings, MemoryBudget memory, Executor executor) {
        GrpcUpstream upstream = new GrpcUpstream(settings, memory, executor);
        upstream.endpoints.set(urls);
        return upstream;
    }

    /**
     * Returns the endpoints.
     *
     * @return endpoints in the order of their configuration
     */
    public List<String> endpoints() {
        return endpoints.urls();
    }

    /**
     * Replaces the endpoints.
     *
     * @param urls endpoints of the members, at least one
     */
    public void setEndpoints(List<String> urls) {
        endpoints.set(urls);
    }

    /** Call it once a second. Connects to endpoints that could not be reached, and passes over silent watchers. */
    public void tick() {
        endpoints.reconnect();
        intake.tick();
    }

    private Calls calls(Caller caller) {
        return new Calls(endpoints, settings.sendBytesMax(), caller);
    }

    @Override
    public Kv kv(Caller caller) {
        return new RemoteKv(calls(caller));
    }

    @Override
    public Leases leases(Caller caller) {
        Calls calls = calls(caller);
        return new RemoteLeases(calls, () -> renewals(caller, calls));
    }

    private Renewals renewals(Caller caller, Calls calls) {
        synchronized (renewals) {
            Renewals known = renewals.get(caller.token());
            if (known != null) {
                return known;
            }
            tokenChars += caller.token().length();
            while (!renewals.isEmpty() && (renewals.size() >= RENEWALS_MAX || tokenChars > TOKEN_CHARS_MAX)) {
                String oldest = renewals.keySet().iterator().next();
                tokenChars -= oldest.length();
                Objects.requireNonNull(renewals.remove(oldest)).close();
            }
            known = new Renewals(calls);
            renewals.put(caller.token(), known);
            return known;
        }
    }

    @Override
    public Cluster cluster(Caller caller) {
        return new RemoteCluster(calls(caller));
    }

    @Override
    public Maintenance maintenance(Caller caller) {
        return new RemoteMaintenance(calls(caller), responseShare);
    }

    @Override
    public Auth auth(Caller caller) {
        return new RemoteAuth(calls(caller));
    }

    @Override
    public Locks locks(Caller caller) {
        return new RemoteLocks(calls(caller));
    }

    @Override
    public Elections elections(Caller caller) {
        return new RemoteElections(calls(caller));
    }

    @Override
    public Runnable watch(Caller caller, WatchCreateRequest request, Responses responses) {
        RemoteWatch watch = new RemoteWatch(calls(caller), intake, request, responses);
        watch.open();
        return watch::cancel;
    }

    @Override
    public void close() {
        endpoints.close();
    }
}
