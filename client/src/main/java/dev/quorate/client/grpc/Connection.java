/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.rpc.Method;
import dev.quorate.recipe.Scheduler;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.ssl.NotSslRecordException;
import java.net.SocketException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A channel of grpc-java that serves for one connection. If it connected again itself, it would wait for up to two
 * minutes between attempts, hide their results, and wait without end for a silent server. Thread-safe.
 */
final class Connection {
    /** Start of the text of a failure to connect. */
    final String purpose;

    private final ManagedChannel channel;
    private final boolean tls;
    private final CompletableFuture<Void> established = new CompletableFuture<>();
    private final Set<GrpcCall> calls = ConcurrentHashMap.newKeySet();
    private final Set<GrpcCall> longLived = Collections.synchronizedSet(new LinkedHashSet<>());
    private volatile @Nullable EtcdException abortion;
    private volatile boolean draining;

    Connection(ManagedChannel channel, boolean tls, String purpose) {
        this.tls = tls;
        this.purpose = purpose;
        this.channel = channel;
        follow(ConnectivityState.IDLE); // before anything connects, or a short connection could pass unseen
    }

    void open(Duration timeout, Scheduler scheduler) {
        if (!timeout.isZero()) {
            Future<?> timer = scheduler.schedule(
                    () -> fail(new EtcdException(StatusCode.UNAVAILABLE, "connection error: i/o timeout")),
                    timeout.toNanos());
            var _ = established.whenComplete((ready, failure) -> timer.cancel(false));
        }
        channel.getState(true); // starts to connect
    }

    private void follow(ConnectivityState state) {
        if (state == ConnectivityState.READY) {
            established.complete(null);
        } else if (established.isDone()) {
            drain(); // calls that a GOAWAY lets finish go on
            return;
        } else if (state == ConnectivityState.TRANSIENT_FAILURE
                || (state == ConnectivityState.SHUTDOWN && abortion == null)) {
            askForCause();
            return;
        }
        channel.notifyWhenStateChanged(state, () -> {
            ConnectivityState next = channel.getState(false);
            if (state == ConnectivityState.CONNECTING && next == ConnectivityState.IDLE) {
                established.complete(null); // and already lost again
            }
            follow(next);
        });
    }

    /** Only the status of a call has the cause. This call fails without reaching the network. */
    private void askForCause() {
        startEmptyCall(status -> fail(new EtcdException(StatusCode.UNAVAILABLE, explain(status))))
                .halfClose();
    }

    private String explain(Status status) {
        String text = GrpcCall.textOf(status);
        for (Throwable cause = status.getCause(); cause != null; cause = cause.getCause()) {
            if (cause instanceof NotSslRecordException) {
                return "the port answers without TLS; use http:// in the URL";
            } else if (cause.getClass().getSimpleName().endsWith("ProxyConnectException")) { // of a runtime dependency
                return text
                        + "; the JVM's https.proxyHost sends all connections through a proxy, so list this host in http.nonProxyHosts";
            }
        }
        boolean closedByPeer = status.getCause() == null
                || status.getCause() instanceof ClosedChannelException
                || status.getCause() instanceof Http2Exception
                || status.getCause().getClass() == SocketException.class;
        return !tls && closedByPeer ? text + "; if that port has TLS, use https:// in the URL" : text;
    }

    /** Runs a task once the thread of the transport has handled the calls that were started before. */
    void afterQueuedWork(Runnable task) {
        startEmptyCall(status -> task.run()).cancel("not needed", null);
    }

    private ClientCall<Bytes, Bytes> startEmptyCall(Consumer<Status> onEnd) {
        ClientCall<Bytes, Bytes> call = newCall("grpc.health.v1.Health/Check", Method.Kind.UNARY, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        onEnd.accept(status);
                    }
                },
                new Metadata());
        return call;
    }

    private void fail(EtcdException cause) {
        if (!established.isDone()) {
            abort(cause);
        }
    }

    /**
     * Accepts no further calls, and closes after the last one. A shutdown of the channel could drop a call that is
     * starting, and its status would not tell whether it was sent.
     */
    void drain() {
        draining = true;
        closeIfDrained();
    }

    /** Ends the connection and its calls. */
    void abort(EtcdException cause) {
        if (abortion == null) {
            abortion = cause;
        }
        channel.shutdownNow();
        calls.forEach(call -> call.end(cause)); // grpc-java keeps those whose responses are complete but unread
        established.completeExceptionally(cause);
    }

    /** Returns whether the call may start. If so, {@link #drain} waits until it is removed. */
    boolean add(GrpcCall call) {
        calls.add(call); // first, so that a concurrent drain either sees the call or is seen here
        if (draining) {
            remove(call);
            return false;
        }
        if (call.isLongLived()) {
            longLived.add(call);
        }
        return true;
    }

    void remove(GrpcCall call) {
        calls.remove(call);
        if (call.isLongLived()) {
            longLived.remove(call);
        }
        closeIfDrained();
    }

    int longLivedCount() {
        return longLived.size();
    }

    /** Returns the long-lived calls, the oldest first. */
    List<GrpcCall> longLived() {
        return List.copyOf(longLived);
    }

    Optional<GrpcCall> anyWaiting() {
        return calls.stream().filter(call -> !call.isSent()).findAny();
    }

    /** Returns whether a call waits for a stream, and no call that has one will end by itself. */
    boolean isBlocked(GrpcCall call) {
        return !call.isSent()
                && calls.contains(call)
                && isReady()
                && calls.stream().allMatch(each -> each.isLongLived() || !each.isSent());
    }

    /** Also after a GOAWAY, when grpc-java leaves it to the server to close the socket. */
    private void closeIfDrained() {
        if (draining && !calls.iterator().hasNext()) { // isEmpty() may miss a call while others come and go
            channel.shutdownNow();
        }
    }

    /** Returns why the connection was aborted, if it was. */
    @Nullable
    EtcdException abortion() {
        return abortion;
    }

    CompletableFuture<Void> established() {
        CompletableFuture<Void> copy = new CompletableFuture<>(); // copy() would wrap the failure
        established.whenComplete((ready, failure) -> {
            if (failure == null) {
                copy.complete(null);
            } else {
                copy.completeExceptionally(failure);
            }
        });
        return copy;
    }

    boolean isReady() {
        return !draining && !channel.isShutdown() && channel.getState(false) == ConnectivityState.READY;
    }

    /** Returns whether it is ready or may still become so. */
    boolean isUsable() {
        return established.isDone() ? isReady() : channel.getState(false) != ConnectivityState.TRANSIENT_FAILURE;
    }

    boolean isTerminated() {
        return channel.isTerminated();
    }

    /** Creates a call that does not end with the gRPC call that the thread may be serving. */
    ClientCall<Bytes, Bytes> newCall(String name, Method.Kind kind, CallOptions options) {
        MethodDescriptor<Bytes, Bytes> descriptor = MethodDescriptor.newBuilder(
                        MessageBytes.INSTANCE, MessageBytes.INSTANCE)
                .setFullMethodName(name)
                .setType(MethodDescriptor.MethodType.valueOf(kind.name()))
                .build();
        Context before = Context.ROOT.attach();
        try {
            return channel.newCall(descriptor, options);
        } finally {
            Context.ROOT.detach(before);
        }
    }
}
