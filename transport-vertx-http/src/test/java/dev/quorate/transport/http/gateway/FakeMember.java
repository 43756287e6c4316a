/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.inbound.Auth;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.inbound.Leases;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.inbound.Watches;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.AuthStatusResponse;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.WatchCancelRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Member that records its requests. Tests set its responses. */
final class FakeMember implements Watches, WatchStream {
    static final ResponseHeader HEADER = ResponseHeader.ofRevision(5);

    final List<Object> received = new ArrayList<>();
    final List<Caller> callers = new ArrayList<>();
    CompletableFuture<PutResponse> put = CompletableFuture.failedFuture(new IllegalStateException("no response"));
    CompletableFuture<Void> callerCheck = CompletableFuture.completedFuture(null);
    CompletableFuture<Void> reload = CompletableFuture.completedFuture(null);
    final List<Runnable> onLeaderLost = new ArrayList<>();
    boolean authEnabled;
    int watchesClosed;
    private final Queue<WatchResponse> responses = new ArrayDeque<>();
    private Runnable onAvailable = () -> {};

    Services services() {
        Kv kv = fake(Kv.class, Map.of("put", arguments -> {
            received.add(arguments[0]);
            return put;
        }));
        Health health = fake(
                Health.class,
                Map.of("isLearner", none -> false, "hasLeader", none -> true, "whenLeaderLost", arguments -> {
                    Runnable callback = (Runnable) arguments[0];
                    onLeaderLost.add(callback);
                    return (Runnable) () -> onLeaderLost.remove(callback);
                }));
        Auth auth = fake(
                Auth.class,
                Map.of(
                        "checkCaller",
                        none -> callerCheck,
                        "localStatus",
                        none -> reload.thenApply(done -> new AuthStatusResponse(HEADER, authEnabled, 1))));
        Services[] self = new Services[1];
        Function<Object[], Object> as = arguments -> {
            callers.add((Caller) arguments[0]);
            return self[0];
        };
        self[0] = fake(
                Services.class,
                Map.of(
                        "as",
                        as,
                        "asStream",
                        as,
                        "kv",
                        none -> kv,
                        "memory",
                        none -> MemoryBudget.ofJvm(),
                        "health",
                        none -> health,
                        "auth",
                        none -> auth,
                        "leases",
                        none -> fake(Leases.class, Map.of()),
                        "elections",
                        none -> fake(Elections.class, Map.of("observe", arguments -> (Elections.Observation) () -> {})),
                        "watches",
                        none -> this));
        return self[0];
    }

    private static <T> T fake(Class<T> port, Map<String, Function<Object[], Object>> methods) {
        return port.cast(Proxy.newProxyInstance(
                port.getClassLoader(),
                new Class<?>[] {port},
                (proxy, method, arguments) -> method.getName().equals("within")
                        ? proxy
                        : Objects.requireNonNull(methods.get(method.getName()))
                                .apply(arguments == null ? new Object[0] : arguments)));
    }

    /** Makes a response available. */
    void respond(long watchId) {
        responses.add(new WatchResponse(HEADER, watchId, true, false, 0, "", false, Events.EMPTY));
        onAvailable.run();
    }

    @Override
    public WatchStream open(Runnable whenAvailable) {
        onAvailable = whenAvailable;
        return this;
    }

    @Override
    public void create(WatchCreateRequest request) {
        received.add(request);
    }

    @Override
    public void cancel(long watchId) {
        received.add(new WatchCancelRequest(watchId));
    }

    @Override
    public void requestProgress() {
        throw new UnsupportedOperationException("not used");
    }

    @Override
    public @Nullable WatchResponse poll() {
        return responses.poll();
    }

    @Override
    public void close() {
        watchesClosed++;
    }
}
