/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.ClientEvents;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.transport.http.route.Handler;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Reply;
import dev.quorate.transport.http.route.RouteSet;
import dev.quorate.transport.http.route.Router;
import dev.quorate.wire.rpc.RpcCounters;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apiguardian.api.API;

/** Routes of the JSON gateway: {@code /v3/} followed by the path of an RPC. Confined to the event loop. */
@API(status = API.Status.INTERNAL)
public final class GatewayRoutes implements RouteSet {
    static final String JSON = "application/json";
    private static final int BAD_REQUEST = 400;

    private final Map<String, GatewayMethod> methods = GatewayMethod.byPath();
    private final GatewayCall.Settings settings;
    private final MemoryShare responses;
    private final boolean certificateUsers;
    private final Metrics metrics;
    private final Map<String, RpcCounters> counters = new HashMap<>();

    /**
     * Creates the routes.
     *
     * @param services services of the member
     * @param settings limits for requests
     * @param metrics counts the calls
     * @param loop runs tasks on the event loop that also calls the handlers
     * @param pool runs tasks that block or take long
     */
    public GatewayRoutes(Services services, ListenerSettings settings, Metrics metrics, Executor loop, Executor pool) {
        this(services, settings, metrics, loop, pool, new RequestBudget(services.memory()));
    }

    GatewayRoutes(
            Services services,
            ListenerSettings settings,
            Metrics metrics,
            Executor loop,
            Executor pool,
            RequestBudget budget) {
        this.responses = services.memory().share(MemoryBudget.Use.RESPONSES);
        this.settings = new GatewayCall.Settings(
                services,
                settings.messageBytesMax(),
                budget,
                new CallSlots(settings.concurrentStreamsMax() == 0 ? Long.MAX_VALUE : settings.concurrentStreamsMax()),
                loop,
                pool,
                settings.monitoring());
        this.certificateUsers = settings.certificateUsers();
        this.metrics = metrics;
    }

    /** Returns the routes of a member without the gateway, which count the requests for it. */
    public static RouteSet disabled(ClientEvents events) {
        return () -> Map.of("/v3/", request -> {
            events.rejected(request.caller(), ClientEvents.GATEWAY_DISABLED, Bytes.EMPTY);
            return CompletableFuture.completedFuture(Router.notFound());
        });
    }

    @Override
    public Map<String, Handler> routes() {
        return Map.of("/v3/", this::handle);
    }

    private CompletableFuture<? extends Reply> handle(HttpRequest request) {
        if (!certificateUsers || request.caller().certificateName().isEmpty()) {
            return route(request);
        }
        return settings.services()
                .as(Caller.client("", "", request.caller().address()))
                .auth()
                .localStatus()
                .thenComposeAsync(
                        status -> status.enabled()
                                ? CompletableFuture.completedFuture(refusedCertificate())
                                : route(request).thenApply(reply -> reply),
                        settings.loop())
                .exceptionally(failure -> GatewayStatus.of(failure).page());
    }

    /**
     * Rejects a client whose certificate would identify a user over gRPC. The gateway does not authenticate by
     * certificate.
     */
    private static Reply refusedCertificate() {
        return Page.error(
                BAD_REQUEST,
                "CommonName of client sending a request against gateway will be ignored and not used as expected");
    }

    private CompletableFuture<? extends Reply> route(HttpRequest request) {
        GatewayMethod method = methods.get(request.path());
        if (method == null) {
            return refuse(StatusCode.NOT_FOUND, "Not Found");
        } else if (!request.method().equals("POST")) {
            return refuse(StatusCode.UNIMPLEMENTED, "Method Not Allowed");
        }
        RpcCounters calls = counters.computeIfAbsent(method.rpc().name(), first -> countersOf(method));
        return new GatewayCall(settings, method, calls, request, responses).serve();
    }

    private RpcCounters countersOf(GatewayMethod method) {
        return RpcCounters.of(metrics, method.rpc(), settings.monitoring().histograms());
    }

    private static CompletableFuture<Page> refuse(StatusCode code, String message) {
        return CompletableFuture.completedFuture(new GatewayStatus(code, message).page());
    }
}
