/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.status;

import dev.quorate.api.inbound.ProxyServices;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.text.FailureText;
import dev.quorate.transport.http.route.Handler;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.RouteSet;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * Routes of a proxy: metrics and health of a member and of the proxy itself. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/grpcproxy/health.go} and {@code metrics.go}.
 */
@API(status = API.Status.INTERNAL)
public final class ProxyRoutes implements RouteSet {
    private static final int INTERNAL_ERROR = 500;

    private final ProxyServices services;
    private final HealthPages healthPages;
    private final Supplier<String> metricsText;

    /**
     * Creates the routes.
     *
     * @param metrics counts health checks
     * @param metricsText returns the metrics of the proxy in Prometheus' text format
     */
    public ProxyRoutes(ProxyServices services, Metrics metrics, Supplier<String> metricsText) {
        this.services = services;
        this.healthPages = new HealthPages(services.health(), metrics);
        this.metricsText = metricsText;
    }

    @Override
    public Map<String, Handler> routes() {
        return Map.of(
                "/metrics",
                request -> services.memberMetrics()
                        .thenApply(text -> StatusRoutes.metrics(request, text))
                        .exceptionally(failure ->
                                Page.error(INTERNAL_ERROR, "Internal server error: " + FailureText.of(failure))),
                "/health",
                Handler.only("GET", request -> healthPages.health(request.query())),
                "/proxy/metrics",
                request -> CompletableFuture.completedFuture(StatusRoutes.metrics(request, metricsText.get())),
                "/proxy/health",
                Handler.only("GET", request -> services.proxyHealth().thenApply(healthPages::page)));
    }
}
