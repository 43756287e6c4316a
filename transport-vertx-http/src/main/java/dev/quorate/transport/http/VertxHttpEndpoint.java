/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.inbound.ProxyServices;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.EventLoops;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.transport.HttpEndpoint;
import dev.quorate.api.transport.HttpSettings;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.logging.Logs;
import dev.quorate.transport.http.console.ConsoleRoutes;
import dev.quorate.transport.http.gateway.GatewayRoutes;
import dev.quorate.transport.http.route.RouteSet;
import dev.quorate.transport.http.route.Router;
import dev.quorate.transport.http.status.ProxyRoutes;
import dev.quorate.transport.http.status.StatusRoutes;
import dev.quorate.transport.http.v2.V2Routes;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.SocketAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Serves HTTP on the client port, with Vert.x. It listens at a Netty {@code LocalAddress}; the transport that owns the
 * port relays connections to it through a {@code LocalChannel}.
 */
@API(status = API.Status.INTERNAL)
public final class VertxHttpEndpoint implements HttpEndpoint {
    private static final Logger LOG = Logs.of(VertxHttpEndpoint.class);

    /** Limit of Go's {@code net/http} for the request line and the headers. */
    private static final int HEAD_BYTES_MAX = 1 << 20;

    /** Threads for long requests of the gateway and for snapshots. */
    private static final int WORKERS = 2;

    /** Clients open this many HTTP/2 streams before they know the limit, and Vert.x cannot refuse a single one. */
    private static final int STREAMS_MIN = 100;

    private static final int START_SECONDS_MAX = Integer.MAX_VALUE; // only the caller limits a start
    private static final int STOP_SECONDS_MAX = 1;

    private @Nullable Vertx vertx;

    private volatile long streamsMax = Integer.MAX_VALUE;
    private volatile boolean draining;

    /** Creates an endpoint that does not listen yet. */
    public VertxHttpEndpoint() {}

    @Override
    public void start(String localAddress, Services services, ListenerSettings settings, Metrics metrics) {
        PrometheusMetrics shown = metrics instanceof PrometheusMetrics known ? known : new PrometheusMetrics();
        HttpSettings http = settings.httpSettings();
        if (settings.concurrentStreamsMax() > 0) {
            streamsMax = Math.clamp(settings.concurrentStreamsMax(), STREAMS_MIN, Integer.MAX_VALUE);
        }
        List<RouteSet> sets = new ArrayList<>();
        if (http.v2()) {
            sets.add(new V2Routes(services, shown, InstantSource.system()::millis));
        } else if (!(services instanceof ProxyServices)) { // a proxy has no such flag
            sets.add(V2Routes.disabled(settings.monitoring().clients()));
        }
        start(
                localAddress,
                AccessRules.of(http, settings.advertiseUrls()),
                http.gateway(),
                services.memory(),
                running -> {
                    Executor pool = task -> running.executeBlocking(Executors.callable(task), false)
                            .onFailure(failure -> LOG.warn("a task of the HTTP endpoint failed", failure));
                    sets.add(
                            services instanceof ProxyServices proxy
                                    ? new ProxyRoutes(proxy, shown, shown::text)
                                    : new StatusRoutes(
                                            services,
                                            shown,
                                            new StatusRoutes.Reports(shown::text, reportPool(running))));
                    if (http.console()) {
                        sets.add(http.gateway() ? new ConsoleRoutes(pool) : ConsoleRoutes.withoutGateway());
                        sets.add(StatusRoutes.ofConsole(services));
                    }
                    if (http.gateway()) {
                        Executor loop = task -> running.runOnContext(now -> task.run()); // there is only one event loop
                        sets.add(new GatewayRoutes(services, settings, shown, loop, pool));
                    } else {
                        sets.add(GatewayRoutes.disabled(settings.monitoring().clients()));
                    }
                    return new Router(sets);
                });
    }

    /** Metrics and problems have threads of their own, so that they neither delay nor wait for other requests. */
    static Executor reportPool(Vertx vertx) {
        WorkerExecutor workers = vertx.createSharedWorkerExecutor("quorate-http-reports", WORKERS);
        return task -> workers.executeBlocking(Executors.callable(task), false);
    }

    /** Starts to serve a router. */
    synchronized void start(
            String localAddress,
            AccessRules rules,
            boolean webSockets,
            MemoryBudget memory,
            Function<Vertx, Router> router) {
        if (vertx != null) {
            throw new IllegalStateException("the HTTP endpoint is already running");
        }
        LocalTransport transport = new LocalTransport(memory);
        Vertx created = Vertx.builder()
                .with(new VertxOptions()
                        .setEventLoopPoolSize(1)
                        .setWorkerPoolSize(WORKERS)
                        .setInternalBlockingPoolSize(1)
                        .setFileSystemOptions(new FileSystemOptions()
                                .setClassPathResolvingEnabled(false)
                                .setFileCachingEnabled(false)))
                .withTransport(transport)
                .build();
        try {
            HttpExchange.Settings settings = new HttpExchange.Settings(
                    created,
                    router.apply(created),
                    rules,
                    webSockets,
                    transport::connectionAt,
                    StreamOutput.outboxes(memory),
                    () -> draining);
            listen(settings, localAddress, false);
            listen(settings, localAddress + HTTP2_SUFFIX, true);
        } catch (RuntimeException e) {
            created.close();
            throw e;
        }
        vertx = created;
    }

    private void listen(HttpExchange.Settings settings, String address, boolean http2) {
        HttpServerOptions options = new HttpServerOptions()
                .setMaxInitialLineLength(HEAD_BYTES_MAX)
                .setMaxHeaderSize(HEAD_BYTES_MAX)
                .setInitialSettings(
                        new Http2Settings().setMaxConcurrentStreams(streamsMax).setMaxHeaderListSize(HEAD_BYTES_MAX))
                .setWebSocketSubProtocols(List.of(WebSocketExchange.BEARER))
                .setPerMessageWebSocketCompressionSupported(false)
                .setPerFrameWebSocketCompressionSupported(false)
                .setHttp2ClearTextEnabled(http2); // etcd ignores requests to upgrade from HTTP/1.1
        await(
                settings.vertx()
                        .createHttpServer(options)
                        .invalidRequestHandler(HttpExchange::reject)
                        .requestHandler(request -> HttpExchange.serve(settings, request))
                        .listen(SocketAddress.domainSocketAddress(address)),
                START_SECONDS_MAX);
    }

    @Override
    public synchronized void watchWorkers(StallDetector stalls) {
        if (vertx != null) {
            Context loop = vertx.getOrCreateContext(); // there is only one event loop
            Executor tasks = task -> loop.runOnContext(now -> task.run());
            EventLoops.declare(tasks);
            stalls.watch("http_event_loop", tasks);
        }
    }

    @Override
    public void drain() {
        draining = true;
    }

    @Override
    public synchronized void stop() {
        Vertx running = vertx;
        vertx = null;
        if (running != null) {
            try {
                await(running.close(), STOP_SECONDS_MAX);
            } catch (IllegalStateException e) {
                LOG.warn("the HTTP endpoint did not stop", e);
            }
        }
    }

    private static void await(Future<?> outcome, int secondsMax) {
        try {
            outcome.toCompletionStage().toCompletableFuture().get(secondsMax, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException("the HTTP endpoint failed: " + FailureText.of(e), e.getCause());
        } catch (TimeoutException e) {
            throw new IllegalStateException("the HTTP endpoint did not start or stop within " + secondsMax + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while the HTTP endpoint starts or stops", e);
        }
    }
}
