/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.ProxyServices;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.TcpKeepAlive;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.security.Tls;
import dev.quorate.api.transport.MetricsEndpoint;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.logging.Logs;
import dev.quorate.transport.http.route.RouteSet;
import dev.quorate.transport.http.route.Router;
import dev.quorate.transport.http.socket.SocketTransport;
import dev.quorate.transport.http.status.ProxyRoutes;
import dev.quorate.transport.http.status.StatusRoutes;
import dev.quorate.transport.http.tls.TlsOptions;
import dev.quorate.transport.peer.ConnectionSslContext;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Ports for metrics and health checks, with an event loop of their own, so that load of clients does not delay them.
 * They keep the default limits of Vert.x: 4 KiB for the request line, and 8 KiB for the headers.
 */
@API(status = API.Status.INTERNAL)
public final class VertxMetricsEndpoint implements MetricsEndpoint {
    private static final Logger LOG = Logs.of(VertxMetricsEndpoint.class);
    private static final int START_SECONDS_MAX = Integer.MAX_VALUE; // only the caller limits a start
    private static final int STOP_SECONDS_MAX = 1;
    private static final int HANDSHAKE_SECONDS_MAX = 10;
    private static final int IDLE_SECONDS_MAX = 300;

    /** Creates the endpoint; called by {@link java.util.ServiceLoader}. */
    public VertxMetricsEndpoint() {}

    @Override
    public AutoCloseable start(List<String> urls, @Nullable Tls tls, Services services, Metrics metrics)
            throws IOException {
        PrometheusMetrics shown = metrics instanceof PrometheusMetrics known ? known : new PrometheusMetrics();
        return serve(
                urls,
                tls,
                pool -> services instanceof ProxyServices proxy
                        ? new ProxyRoutes(proxy, shown, shown::text)
                        : StatusRoutes.ofMetricsPort(
                                CompletableFuture.completedFuture(services),
                                List::of,
                                shown,
                                new StatusRoutes.Reports(shown::text, pool)));
    }

    @Override
    public AutoCloseable startEarly(
            List<String> urls,
            @Nullable Tls tls,
            CompletableFuture<Services> member,
            Supplier<List<Problem>> problems,
            Metrics metrics)
            throws IOException {
        PrometheusMetrics shown = metrics instanceof PrometheusMetrics known ? known : new PrometheusMetrics();
        return serve(
                urls,
                tls,
                pool -> StatusRoutes.ofMetricsPort(
                        member, problems, shown, new StatusRoutes.Reports(shown::text, pool)));
    }

    private static AutoCloseable serve(List<String> urls, @Nullable Tls tls, Function<Executor, RouteSet> routes)
            throws IOException {
        SocketTransport sockets = new SocketTransport(MetricsConnections::limitSockets);
        Vertx vertx = sockets.start(2);
        Router router = new Router(List.of(routes.apply(VertxHttpEndpoint.reportPool(vertx))));
        AutoCloseable running = () -> await(
                Future.fromCompletionStage(sockets.closePorts()).compose(closed -> vertx.close()),
                STOP_SECONDS_MAX,
                "cannot close the metrics ports");
        HttpExchange.Settings settings = new HttpExchange.Settings(
                vertx,
                router,
                AccessRules.OF_METRICS_PORT,
                false,
                VertxMetricsEndpoint::connectionAt,
                StreamOutput.outboxes(MemoryBudget.ofJvm()),
                () -> false);
        try {
            for (MemberUrl url : MemberUrl.list(urls)) {
                listen(url, tls, settings);
            }
        } catch (IOException e) {
            vertx.close();
            throw e;
        }
        return running;
    }

    private static Connection connectionAt(SocketAddress address) {
        return new Connection(Caller.client("", "", String.valueOf(address)), false);
    }

    private static void listen(MemberUrl url, @Nullable Tls tls, HttpExchange.Settings settings) throws IOException {
        HttpServerOptions options = new HttpServerOptions()
                .setTcpKeepAlive(true)
                .setIdleTimeout(IDLE_SECONDS_MAX)
                .setHttp2ClearTextEnabled(false);
        options.setTcpKeepAliveIdleSeconds(TcpKeepAlive.SECONDS).setTcpKeepAliveIntervalSeconds(TcpKeepAlive.SECONDS);
        if (url.isSecure()) {
            if (tls == null) {
                throw new IOException("cannot listen on " + url + ": there is no certificate");
            }
            options.setSslHandshakeTimeout(HANDSHAKE_SECONDS_MAX).setSslHandshakeTimeoutUnit(TimeUnit.SECONDS);
            new TlsOptions(
                            tls.server()::newContext,
                            tls.clientAuth(),
                            tls.protocols().versions(),
                            tls.protocols().cipherSuites())
                    .enable(options, "metrics");
        }
        MetricsConnections connections = new MetricsConnections();
        await(
                settings.vertx()
                        .createHttpServer(options)
                        .connectionHandler(connections::opened)
                        .exceptionHandler(failure -> LOG.atDebug()
                                .addKeyValue("error", ConnectionSslContext.reasonOf(failure))
                                .log("metrics connection failed"))
                        .invalidRequestHandler(HttpExchange::reject)
                        .requestHandler(request -> {
                            connections.used(request);
                            HttpExchange.serve(settings, request);
                        })
                        .listen(
                                url.isUnix()
                                        ? SocketAddress.domainSocketAddress(url.address())
                                        : SocketAddress.inetSocketAddress(url.port(), url.host())),
                START_SECONDS_MAX,
                "listen " + (url.isUnix() ? "unix " : "tcp ") + url.address());
        LOG.atInfo().addKeyValue("address", url).log("serving metrics");
    }

    private static void await(Future<?> outcome, int secondsMax, String what) throws IOException {
        try {
            outcome.toCompletionStage().toCompletableFuture().get(secondsMax, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException(what + ": " + cause.getMessage(), cause);
        } catch (TimeoutException e) {
            throw new IOException(what + ": timed out after " + secondsMax + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(what + ": interrupted", e);
        }
    }
}
