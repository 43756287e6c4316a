/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.cluster;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.logging.Logs;
import dev.quorate.proxy.service.Upstream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import org.apiguardian.api.API;

/** The members of a cluster, in turn. Retries and time limits are left to the clients of the proxy. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class GrpcUpstream implements Upstream {
    private static final Duration SYNC_TIME_LIMIT = Duration.ofSeconds(5);

    private final RemoteServices members;
    private final UpstreamWatchMemory watchMemory;

    /**
     * Creates the channels, which connect on first use.
     *
     * @param syncInterval time between updates of the endpoints from the member list; zero for never
     * @param memory counts the watch responses and snapshots that arrive
     * @param executor runs short tasks
     * @throws IllegalArgumentException if an endpoint is malformed
     */
    public GrpcUpstream(
            List<String> urls,
            Duration syncInterval,
            ConnectionSettings settings,
            MemoryBudget memory,
            Executor executor) {
        MemoryShare responses = memory.share(MemoryBudget.Use.RESPONSES);
        this.watchMemory = new UpstreamWatchMemory(memory.share(MemoryBudget.Use.WATCHES), executor);
        this.members = RemoteServices.create(
                        urls,
                        url -> MemberChannel.open(url, settings, responses),
                        RemoteSettings.defaults()
                                .withRetries(false)
                                .withRoundRobin(true)
                                .withTimeLimit(SYNC_TIME_LIMIT)
                                .withFollowInterval(syncInterval)
                                .withWarnings(Logs.of(GrpcUpstream.class)::warn))
                .withoutTimeLimit();
    }

    /** Returns the client of the members, which the owner of this object closes. */
    @Override
    public RemoteServices services() {
        return members;
    }

    /** Call it once a second. Passes over silent watchers. */
    public void tick() {
        watchMemory.tick();
    }

    @Override
    public Kv kv(Caller caller) {
        return members.as(caller).kv();
    }

    @Override
    public Leases leases(Caller caller) {
        return members.as(caller).leases();
    }

    @Override
    public Handle watch(Caller caller, WatchCreateRequest request, Responses responses) {
        RemoteWatch watch = new RemoteWatch(members, caller.token(), watchMemory, request, responses);
        watch.open();
        return watch;
    }
}
