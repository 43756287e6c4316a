/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.rpc.ClusterMethods;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.LeaseMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.rpc.WatchMethods;
import dev.quorate.api.text.FailureText;
import dev.quorate.client.channel.Channel;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** The member's side of a call on a {@link SimulatedChannel}. It takes the place of the gRPC server. */
final class ServedCall {
    private interface Handler {
        CompletableFuture<Bytes> answer(Services services, Bytes request);
    }

    private static final Map<String, Handler> HANDLERS = Map.ofEntries(
            bind(KvMethods.RANGE, (api, request) -> api.kv().range(request)),
            bind(KvMethods.PUT, (api, request) -> api.kv().put(request)),
            bind(KvMethods.DELETE_RANGE, (api, request) -> api.kv().deleteRange(request)),
            bind(KvMethods.TXN, (api, request) -> api.kv().txn(request)),
            bind(LeaseMethods.GRANT, (api, request) -> api.leases().grant(request)),
            bind(LeaseMethods.REVOKE, (api, request) -> api.leases().revoke(request.id())),
            bind(LeaseMethods.KEEP_ALIVE, (api, request) -> api.leases().keepAlive(request.id())),
            bind(LeaseMethods.TIME_TO_LIVE, (api, request) -> api.leases().timeToLive(request.id(), request.keys())),
            bind(LeaseMethods.RELEASE, (api, request) -> HoldCalls.servedBy(api).release(request)),
            bind(LeaseMethods.GRANTS, (api, request) -> HoldCalls.servedBy(api).grants(request)),
            bind(ClusterMethods.MEMBER_LIST, (api, request) -> api.cluster().memberList(request.linearizable())),
            Map.entry("grpc.health.v1.Health/Check", (api, request) -> CompletableFuture.completedFuture(Bytes.EMPTY)));

    private final ServerProcess process;
    private final Method<?, ?> method;
    private final Channel.Listener client;
    private final Queue<CompletableFuture<Bytes>> pending = new ArrayDeque<>(); // in the order of the requests
    private @Nullable WatchStream watches;
    private Runnable unregister = () -> {};
    private boolean available;
    private boolean leaderless;
    private boolean ended;

    ServedCall(ServerProcess process, Method<?, ?> method, boolean needsLeader, Channel.Listener client) {
        this.process = process;
        this.method = method;
        this.client = client;
        if (needsLeader && !process.services().health().hasLeader()) {
            end(EtcdError.NO_LEADER.exception());
        } else if (needsLeader && method.kind() != Method.Kind.UNARY) {
            unregister = process.services().health().whenLeaderLost(() -> leaderless = true);
        }
        if (!ended && method.equals(WatchMethods.WATCH)) {
            watches = process.services().watches().open(() -> available = true);
        }
    }

    private static <Q, A> Map.Entry<String, Handler> bind(
            Method<Q, A> method, BiFunction<Services, Q, CompletableFuture<A>> call) {
        return Map.entry(
                method.name(),
                (api, request) ->
                        call.apply(api, method.request().decode(request)).thenApply(method.response()::encode));
    }

    void receive(Bytes request) {
        Handler handler = HANDLERS.get(method.name());
        if (ended) {
            return;
        } else if (watches != null) {
            watches.serve(WatchMethods.WATCH.request().decode(request));
        } else if (handler != null) {
            pending.add(handler.answer(process.services(), request));
        } else {
            throw process.world().rules().violated("the simulation serves each method of the recipes", method.name());
        }
    }

    /** Sends a response that is ready. Returns whether there may be another one. */
    boolean proceed() {
        if (ended) {
            return false;
        } else if (leaderless) {
            end(EtcdError.NO_LEADER.exception());
        } else if (watches != null && available) {
            WatchResponse response = watches.poll();
            available = response != null;
            if (response != null) {
                client.onResponse(WatchMethods.WATCH.response().encode(response));
            }
        } else if (!pending.isEmpty() && pending.element().isDone()) {
            answer(pending.remove());
        } else {
            return false;
        }
        return true;
    }

    private void answer(CompletableFuture<Bytes> done) {
        Throwable failure = done.handle((response, thrown) -> thrown).join();
        if (failure == null) {
            client.onResponse(done.join());
            if (method.kind() == Method.Kind.UNARY) {
                end(null);
            }
        } else if (EtcdException.causeOf(failure) instanceof EtcdException known) {
            end(new EtcdException(known.code(), FailureText.of(known))); // all that gRPC transmits
        } else {
            throw process.world().rules().violated("a request fails only with an etcd error", process, failure);
        }
    }

    private void end(@Nullable EtcdException failure) {
        cancel();
        client.onEnd(failure, false);
    }

    void cancel() {
        if (!ended) {
            ended = true;
            unregister.run();
            if (watches != null) {
                watches.close();
            }
        }
    }

    boolean isEnded() {
        return ended;
    }

    boolean isWatch() {
        return watches != null && !ended;
    }
}
