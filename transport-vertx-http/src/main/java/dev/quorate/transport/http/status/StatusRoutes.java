/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.status;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.MemberReport;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.zip.GZIPOutputStream;
import org.apiguardian.api.API;

/** Routes of the status pages, or only of those that etcd serves on its metrics ports. Thread-safe. */
@API(status = API.Status.INTERNAL)
public final class StatusRoutes implements RouteSet {
    private static final String METRICS_TYPE = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

    private final Services services;
    private final HealthPages healthPages;
    private final Reports reports;

    /**
     * The pages that take too long for the event loop, which also responds to the liveness probe.
     *
     * @param metricsText returns all metrics in Prometheus' text format
     */
    public record Reports(Supplier<String> metricsText, Executor pool) {
        Map<String, Handler> routes(Function<Caller, List<Problem>> problems) {
            return new HashMap<>(Map.of(
                    "/metrics", // for all methods, as in etcd
                    request -> CompletableFuture.supplyAsync(() -> metrics(request, metricsText.get()), pool),
                    "/problems",
                    get(request ->
                            CompletableFuture.supplyAsync(() -> problems(problems.apply(request.caller())), pool))));
        }
    }

    /**
     * Creates the routes.
     *
     * @param services services of the member
     * @param metrics counts health checks
     */
    public StatusRoutes(Services services, Metrics metrics, Reports reports) {
        this.services = services;
        this.healthPages = new HealthPages(services.health(), metrics);
        this.reports = reports;
    }

    /**
     * Creates the routes of a metrics port: metrics, problems without their details, and health checks.
     *
     * @param member completes when the member exists; until then, it is alive and not ready
     * @param problems returns the problems until then
     */
    public static RouteSet ofMetricsPort(
            CompletableFuture<Services> member, Supplier<List<Problem>> problems, Metrics metrics, Reports reports) {
        var started = member.thenApply(services -> new StatusRoutes(services, metrics, reports)
                .common(caller -> services.health().problems()));
        Map<String, Handler> routes = reports.routes(caller -> problems.get());
        Handler alive = get(request -> CompletableFuture.completedFuture(Page.text(200, "ok\n")));
        Supplier<Page> unready = () -> Page.error(
                503,
                ProblemCode.databaseFault(problems.get()).orElse("the member is starting, and has not joined yet")
                        + "; see /problems");
        Handler waiting = get(request -> CompletableFuture.supplyAsync(unready, reports.pool()));
        routes.putAll(Map.of("/livez", alive, "/readyz", waiting, "/health", waiting));
        Health.LIVE.forEach(name -> routes.put("/livez/" + name, alive));
        Health.READY.forEach(name -> routes.put("/readyz/" + name, waiting));
        routes.replaceAll((path, early) ->
                request -> started.getNow(Map.of()).getOrDefault(path, early).handle(request));
        return () -> routes;
    }

    /** Creates the route from which the console reads the state of all members. */
    public static RouteSet ofConsole(Services services) {
        return () -> Map.of(
                "/console/members",
                get(request -> services.as(request.caller())
                        .memberReports()
                        .thenApply(StatusRoutes::members)
                        .exceptionally(StatusRoutes::rejection)));
    }

    private static Page rejection(Throwable failure) {
        boolean noUser = EtcdException.causeOf(failure) instanceof EtcdException known
                && (known.is(EtcdError.USER_EMPTY) || known.is(EtcdError.INVALID_AUTH_TOKEN));
        return Page.error(noUser ? 401 : 503, FailureText.of(failure));
    }

    @Override
    public Map<String, Handler> routes() {
        Map<String, Handler> routes = common(caller -> services.as(caller).problems());
        DebugVars debugVars = new DebugVars(services.as(Caller.TRUSTED).maintenance());
        routes.put("/version", get(request -> CompletableFuture.completedFuture(version())));
        routes.put("/quotas", get(request -> QuotaPage.of(services, request)));
        routes.put("/debug/vars", get(request -> debugVars.page()));
        return routes;
    }

    private Map<String, Handler> common(Function<Caller, List<Problem>> problems) {
        Map<String, Handler> routes = reports.routes(problems);
        routes.put("/health", get(request -> healthPages.health(request.query())));
        routes.put("/livez", get(request -> healthPages.checks("livez", Health.LIVE, request.query())));
        routes.put("/readyz", get(request -> healthPages.ready(request.query())));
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
        Health health = services.health();
        String storage = health.storageVersion();
        return Page.ok(
                "application/json",
                "{\"etcdserver\":" + JsonWriter.quote(EtcdVersion.SERVER) + ",\"etcdcluster\":"
                        + JsonWriter.quote(health.clusterVersion()) + ",\"storage\":"
                        + JsonWriter.quote(storage.isEmpty() ? "unknown" : storage) + "}");
    }

    private static Page members(List<MemberReport> reports) {
        StringJoiner list = new StringJoiner(",", "{\"members\":[", "]}\n");
        for (MemberReport one : reports) {
            list.add("{\"id\":\"" + Long.toHexString(one.id()) + "\",\"version\":" + JsonWriter.quote(one.version())
                    + ",\"size\":" + one.sizeBytes() + ",\"notChecked\":" + JsonWriter.quote(one.notChecked())
                    + ",\"problems\":" + json(one.problems()) + "}");
        }
        return Page.ok("application/json", list.toString()).with("Cache-Control", "no-store");
    }

    private static Page problems(List<Problem> problems) {
        return Page.ok("application/json", "{\"problems\":" + json(problems) + "}\n");
    }

    private static String json(List<Problem> problems) {
        StringJoiner list = new StringJoiner(",", "[", "]");
        for (Problem one : problems) {
            list.add(new JsonWriter()
                    .string("code", one.code())
                    .string("subject", one.subject())
                    .string("cause", one.cause())
                    .string("remedy", one.remedy())
                    .string("since", one.since().toString())
                    .string("ended", Objects.toString(one.ended(), ""))
                    .string("details", one.details())
                    .toText());
        }
        return list.toString();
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
