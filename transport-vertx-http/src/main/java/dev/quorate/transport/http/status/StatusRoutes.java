/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.status;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.text.JsonWriter;
import dev.quorate.transport.http.route.Handler;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.RouteSet;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.zip.GZIPOutputStream;
import org.apiguardian.api.API;

/** Routes of the status pages, or only of those that etcd serves on its metrics ports. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class StatusRoutes implements RouteSet {
    private static final String METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

    private final Health health;
    private final HealthPages healthPages;
    private final DebugVars debugVars;
    private final Supplier<String> metricsText;
    private final boolean onMetricsPort;

    /**
     * Creates the routes.
     *
     * @param services services of the member
     * @param metrics counts health checks
     * @param metricsText returns all metrics in Prometheus' text format
     */
    public StatusRoutes(Services services, Metrics metrics, Supplier<String> metricsText) {
        this(services, metrics, metricsText, false);
    }

    private StatusRoutes(Services services, Metrics metrics, Supplier<String> metricsText, boolean onMetricsPort) {
        this.health = services.health();
        this.healthPages = new HealthPages(services.health(), metrics);
        this.debugVars = new DebugVars(services.as(Caller.TRUSTED).maintenance());
        this.metricsText = metricsText;
        this.onMetricsPort = onMetricsPort;
    }

    /**
     * Creates the routes of a metrics port: metrics and health checks.
     *
     * @param services services of the member
     * @param metrics counts health checks
     * @param metricsText returns all metrics in Prometheus' text format
     */
    public static StatusRoutes ofMetricsPort(Services services, Metrics metrics, Supplier<String> metricsText) {
        return new StatusRoutes(services, metrics, metricsText, true);
    }

    @Override
    public Map<String, Handler> routes() {
        Map<String, Handler> routes = new HashMap<>();
        routes.put("/metrics", this::metrics); // for all methods, as in etcd
        if (!onMetricsPort) {
            routes.put("/version", get(request -> CompletableFuture.completedFuture(version())));
            routes.put("/debug/vars", get(request -> debugVars.page()));
        }
        routes.put("/health", get(request -> healthPages.health(request.query())));
        routes.put("/livez", get(request -> healthPages.checks("livez", Health.LIVE, request.query())));
        routes.put("/readyz", get(request -> healthPages.checks("readyz", Health.READY, request.query())));
        for (String name : Health.LIVE) {
            routes.put("/livez/" + name, get(request -> healthPages.check("livez", name, request.query())));
        }
        for (String name : Health.READY) {
            routes.put("/readyz/" + name, get(request -> healthPages.check("readyz", name, request.query())));
        }
        return routes;
    }

    private static Handler get(Handler handler) {
        return Handler.only("GET", handler);
    }

    private Page version() {
        String storage = health.storageVersion();
        return Page.ok(
                "application/json",
                "{\"etcdserver\":" + JsonWriter.quote(EtcdVersion.SERVER) + ",\"etcdcluster\":"
                        + JsonWriter.quote(health.clusterVersion()) + ",\"storage\":"
                        + JsonWriter.quote(storage.isEmpty() ? "unknown" : storage) + "}");
    }

    private CompletableFuture<Page> metrics(HttpRequest request) {
        return CompletableFuture.completedFuture(metrics(request, metricsText.get()));
    }

    /** Returns a page with metrics, compressed if the client accepts that. */
    static Page metrics(HttpRequest request, String metricsText) {
        boolean gzip = request.header("Accept-Encoding").orElse("").contains("gzip");
        Bytes text = Bytes.utf8(metricsText);
        Page page = new Page(200, Map.of(Page.TYPE, METRICS_TYPE), gzip ? compress(text) : text);
        return gzip ? page.with("Content-Encoding", "gzip") : page;
    }

    private static Bytes compress(Bytes text) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (OutputStream zip = new GZIPOutputStream(out)) {
            text.writeTo(zip);
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
        return Bytes.wrap(out.toByteArray());
    }
}
