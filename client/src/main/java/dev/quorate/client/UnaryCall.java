/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.rpc.Method;
import dev.quorate.client.channel.Channel;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A request with one response. */
final class UnaryCall<Q, A> extends Exchange {
    private final CompletableFuture<A> result = new CompletableFuture<>();
    private final Method<Q, A> method;
    private final Bytes request;
    private final boolean repeatable;
    private @Nullable Bytes response;

    UnaryCall(Calls calls, Method<Q, A> method, Q request, boolean repeatable, boolean needsLeader) {
        super(calls, method, needsLeader);
        this.method = method;
        this.request = method.request().encode(request);
        this.repeatable = repeatable;
    }

    CompletableFuture<A> start() {
        execute(() -> {
            startClock();
            begin();
        });
        abortWith(result);
        return result;
    }

    @Override
    boolean isRepeatable() {
        return repeatable;
    }

    /** See {@link RemoteServices#failingWithoutLeader}. */
    @Override
    Channel channelOf(Endpoint endpoint) {
        Channel own = endpoint.channel.renewals();
        return !calls.awaitsLeader() && endpoint.isServing(scheduler.nanos()) && own.isConnected()
                ? own
                : endpoint.channel;
    }

    @Override
    void onReady() {
        response = null;
        send(request);
    }

    @Override
    void onResponse(Bytes message) {
        response = message;
    }

    @Override
    void onComplete() {
        stop();
        if (response == null) {
            onFailure(new EtcdException(StatusCode.INTERNAL, "the server has not sent exactly one response"));
        } else {
            result.complete(method.response().decode(response));
        }
    }

    @Override
    void onFailure(EtcdException failure) {
        result.completeExceptionally(failure);
    }
}
