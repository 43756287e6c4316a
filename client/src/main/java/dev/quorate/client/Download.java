/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.EmptyRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.MaintenanceMethods;
import dev.quorate.api.rpc.Method;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Responses that the caller pulls, one at a time. It can move to another endpoint only before the first one. The time
 * limit applies to each wait for a response.
 */
abstract class Download<Q, A> extends Exchange {
    private static final Object END = new Object();

    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>(); // one response and the end, at most
    private final CompletableFuture<Void> opened = new CompletableFuture<>();
    private final Method<Q, A> method;
    private final Q request;
    private @Nullable Object end; // confined to the caller, like the next field
    private boolean pulls;

    private Download(Calls calls, Method<Q, A> method, Q request, boolean needsLeader) {
        super(calls, method, needsLeader);
        this.method = method;
        this.request = request;
    }

    static CompletableFuture<RangeStream> range(Calls calls, RangeRequest request) {
        Range stream = new Range(calls, request);
        return stream.open(stream);
    }

    static CompletableFuture<SnapshotStream> snapshot(Calls calls) {
        Snapshot stream = new Snapshot(calls);
        return stream.open(stream);
    }

    /** Returns a future that completes with the first response. */
    final <S> CompletableFuture<S> open(S stream) {
        CompletableFuture<S> result = new CompletableFuture<>();
        var _ = opened.whenComplete((done, failure) -> {
            if (failure == null) {
                result.complete(stream);
            } else {
                result.completeExceptionally(failure);
            }
        });
        execute(() -> {
            startClock();
            begin();
        });
        abortWith(result);
        return result;
    }

    @Override
    final boolean isRepeatable() {
        return !opened.isDone();
    }

    @Override
    final boolean isRestartable() {
        return !opened.isDone();
    }

    @Override
    final void onReady() {
        send(method.request().encode(request));
    }

    @Override
    final void onResponse(Bytes response) {
        stopClock();
        received.add(response);
        opened.complete(null);
    }

    @Override
    final void onComplete() {
        stop();
        received.add(END);
        opened.complete(null);
    }

    @Override
    final void onFailure(EtcdException failure) {
        received.add(failure);
        opened.completeExceptionally(failure);
    }

    /** Waits for the next response; null after the last one. */
    public final @Nullable A next() {
        if (end == null) {
            if (pulls) {
                execute(() -> {
                    if (isReady()) {
                        startClock();
                        pull();
                    }
                });
            }
            pulls = true;
            try {
                Object next = received.take();
                if (next instanceof Bytes response) {
                    return method.response().decode(response);
                }
                end = next;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                end = EtcdError.CONTEXT_CANCELED.exception();
            } catch (MalformedProtoException e) {
                end = asFailure(e);
            }
            abort();
        }
        if (end instanceof EtcdException failure) {
            throw failure;
        }
        return null;
    }

    /** Cancels the call. */
    public final void close() {
        abort();
    }

    private static final class Range extends Download<RangeRequest, RangeResponse> implements RangeStream {
        Range(Calls calls, RangeRequest request) {
            super(calls, KvMethods.RANGE_STREAM, request, !request.serializable());
        }
    }

    private static final class Snapshot extends Download<EmptyRequest, SnapshotResponse> implements SnapshotStream {
        Snapshot(Calls calls) {
            super(calls, MaintenanceMethods.SNAPSHOT, new EmptyRequest(), false);
        }
    }
}
