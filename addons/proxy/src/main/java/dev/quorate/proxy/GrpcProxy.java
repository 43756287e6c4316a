/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.MetricsEndpoint;
import dev.quorate.logging.Logs;
import dev.quorate.proxy.cluster.GrpcUpstream;
import dev.quorate.proxy.service.ProxyCore;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** A running gRPC proxy. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class GrpcProxy implements AutoCloseable {
    private static final Logger LOG = Logs.of(GrpcProxy.class);
    private static final int TICK_SECONDS = 1;
    private static final int STOP_SECONDS_MAX = 2;

    private final GrpcUpstream upstream;
    private final ScheduledExecutorService timer;
    private volatile ApiTransport.@Nullable Running transport; // set by start, as are the next two
    private volatile @Nullable AutoCloseable metricsPorts;
    private volatile @Nullable ProxyCore core;

    private GrpcProxy(GrpcUpstream upstream, ScheduledExecutorService timer) {
        this.upstream = upstream;
        this.timer = timer;
    }

    /**
     * Starts a proxy. It accepts clients also while no member can be reached.
     *
     * @param metrics registry for its metrics
     * @param faults ends the process after a failure that it must not survive
     * @return the running proxy
     * @throws IOException if a port is not available
     */
    public static GrpcProxy start(ProxySettings settings, Metrics metrics, FaultHandler faults) throws IOException {
        ScheduledExecutorService timer = new GuardedTimer(faults);
        MemoryBudget memory = MemoryBudget.ofJvm();
        GrpcUpstream upstream =
                new GrpcUpstream(settings.endpoints(), settings.syncInterval(), settings.connections(), memory, timer);
        GrpcProxy proxy = new GrpcProxy(upstream, timer);
        try {
            proxy.listen(settings, memory, metrics, faults);
        } catch (IOException | RuntimeException e) {
            proxy.close();
            throw e;
        }
        timer.scheduleWithFixedDelay(upstream::tick, TICK_SECONDS, TICK_SECONDS, TimeUnit.SECONDS);
        return proxy;
    }

    private void listen(ProxySettings settings, MemoryBudget memory, Metrics metrics, FaultHandler faults)
            throws IOException {
        MemberMetrics pages = new MemberMetrics(
                settings.connections().tls(),
                () -> upstream.services().endpoints().get(0));
        ProxyCore services = ProxyCore.start(
                upstream, settings.services(), timer, GuardedTimer::nanos, memory, metrics, pages::read);
        core = services;
        ApiTransport.Running clients = Adapters.INSTALLED
                .first(ApiTransport.class)
                .orElseThrow(() -> new IOException("no transport is on the class path: add quorate-transport-grpc"))
                .prepare(services, settings.listener(), metrics, faults, StallDetector.NONE);
        transport = clients;
        clients.listen();
        if (!settings.metricsUrls().isEmpty()) {
            metricsPorts = Adapters.INSTALLED
                    .first(MetricsEndpoint.class)
                    .orElseThrow(() -> new IOException("no module on the class path serves metrics"))
                    .start(settings.metricsUrls(), settings.listener().tls(), services, metrics);
        }
    }

    /**
     * Returns the URLs on which the proxy listens.
     *
     * @return URLs with the actual port
     */
    public List<String> clientUrls() {
        ApiTransport.Running clients = transport;
        return clients == null ? List.of() : clients.clientUrls();
    }

    @Override
    public void close() {
        ApiTransport.Running clients = transport;
        if (clients != null) {
            clients.drain();
            clients.close();
        }
        AutoCloseable ports = metricsPorts;
        if (ports != null) {
            try {
                ports.close();
            } catch (Exception e) {
                LOG.atWarn().setCause(e).log("cannot close the metrics ports");
            }
        }
        timer.shutdownNow();
        ProxyCore services = core;
        if (services != null) { // claims that are not released expire with their lease
            services.stop()
                    .orTimeout(STOP_SECONDS_MAX, TimeUnit.SECONDS)
                    .handle((done, failure) -> true)
                    .join();
        }
        upstream.services().close();
    }
}
