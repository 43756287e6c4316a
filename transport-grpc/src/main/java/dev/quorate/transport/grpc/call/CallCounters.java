/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.call;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.CallMonitoring;
import dev.quorate.api.transport.CallTracer;
import dev.quorate.wire.rpc.RpcCounters;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts calls, messages and bytes, and reports them to the tracer. Metric names are those of go-grpc-prometheus and
 * etcd. Thread-safe.
 *
 * <p>This is the outermost interceptor, so its listener also handles exceptions of the call handlers. A separate
 * listener for that would cost one object per call.
 */
final class CallCounters implements ServerInterceptor {
    private static final StatusCode[] CODES = StatusCode.values();

    private final Metrics metrics;
    private final Map<String, RpcCounters> methods = new ConcurrentHashMap<>();

    private final ClientVersionCounters unaryVersions;
    private final ClientVersionCounters streamVersions;
    private final CallGuard guard;
    private final CallMonitoring monitoring;

    CallCounters(Metrics metrics, CallGuard guard, CallMonitoring monitoring) {
        this.metrics = metrics;
        this.guard = guard;
        this.monitoring = monitoring;
        unaryVersions = new ClientVersionCounters(metrics, "unary");
        streamVersions = new ClientVersionCounters(metrics, "stream");
    }

    /** Registers the metrics of a method, so that they are reported as zero before the first call. */
    void prepare(MethodDescriptor<?, ?> method) {
        of(method);
    }

    private RpcCounters of(MethodDescriptor<?, ?> method) {
        RpcCounters known = methods.get(method.getFullMethodName()); // unlike computeIfAbsent, this never locks
        return known != null ? known : methods.computeIfAbsent(method.getFullMethodName(), name -> countersOf(method));
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        RpcCounters method = of(call.getMethodDescriptor());
        method.started();
        (isUnary(call) ? unaryVersions : streamVersions).count(headers);
        Counted<Q, A> counted = new Counted<>(call, method, startSpan(call, headers));
        try {
            return new CountedListener<>(next.startCall(counted, headers), counted);
        } catch (RuntimeException | Error e) {
            guard.failed(counted, e);
            return new ServerCall.Listener<>() {};
        }
    }

    private CallTracer.@Nullable Span startSpan(ServerCall<?, ?> call, Metadata headers) {
        CallTracer tracer = monitoring.tracer();
        return tracer == null
                ? null
                : tracer.start(
                        call.getMethodDescriptor().getFullMethodName(),
                        name -> headers.getAll(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER)),
                        call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR));
    }

    /** Counts received messages, and closes the call if its listener throws an exception. */
    private final class CountedListener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final Counted<Q, ?> call;

        CountedListener(ServerCall.Listener<Q> listener, Counted<Q, ?> call) {
            super(listener);
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            call.method.received();
            if (message instanceof Bytes bytes) {
                call.method.addReceivedBytes(bytes.length());
            }
            try {
                if (call.span != null && message instanceof Bytes request) {
                    call.span.received(request);
                }
                super.onMessage(message);
            } catch (RuntimeException | Error e) {
                guard.failed(call, e);
            }
        }

        @Override
        public void onHalfClose() {
            try {
                super.onHalfClose();
            } catch (RuntimeException | Error e) {
                guard.failed(call, e);
            }
        }

        @Override
        public void onReady() {
            try {
                super.onReady();
            } catch (RuntimeException | Error e) {
                guard.failed(call, e);
            }
        }

        @Override
        public void onCancel() {
            call.cancelled();
            try {
                super.onCancel();
            } catch (RuntimeException | Error e) {
                guard.failed(call, e);
            }
        }
    }

    /** Counts sent messages and the final status. */
    private final class Counted<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final RpcCounters method;
        private final CallTracer.@Nullable Span span;
        private final boolean unary;
        private final long startNanos;
        private boolean responded;
        private boolean ended;

        Counted(ServerCall<Q, A> call, RpcCounters method, CallTracer.@Nullable Span span) {
            super(call);
            this.span = span;
            this.method = method;
            unary = isUnary(call);
            startNanos = monitoring.histograms() ? monitoring.clock().monotonicNanos() : 0;
        }

        @Override
        public void sendMessage(A message) {
            responded = true;
            method.sent();
            if (message instanceof Bytes bytes) {
                method.addSentBytes(bytes.length());
            }
            super.sendMessage(message);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            end(status);
            super.close(status, trailers);
        }

        /**
         * Called in the context of the call. Streams always count as cancelled: in etcd a race decides whether an
         * expired deadline is counted, and usually it is not.
         */
        void cancelled() {
            Deadline deadline = unary ? Context.current().getDeadline() : null;
            end(deadline != null && deadline.isExpired() ? Status.DEADLINE_EXCEEDED : Status.CANCELLED);
        }

        void end(Status status) {
            if (!ended) {
                ended = true;
                StatusCode code = CODES[status.getCode().value()];
                method.handled(code);
                if (span != null) {
                    span.end(code, Objects.requireNonNullElse(status.getDescription(), ""));
                }
                if (monitoring.histograms()) {
                    method.took(monitoring.clock().monotonicNanos() - startNanos);
                }
                if (unary && !responded) {
                    method.sent(); // etcd counts the error status as response
                }
            }
        }
    }

    private static boolean isUnary(ServerCall<?, ?> call) {
        MethodDescriptor.MethodType type = call.getMethodDescriptor().getType();
        return type == ResponseFrames.UNARY_TYPE || type == MethodDescriptor.MethodType.UNARY;
    }

    private RpcCounters countersOf(MethodDescriptor<?, ?> method) {
        String type = switch (method.getType()) {
            case UNARY, UNKNOWN -> "unary";
            case CLIENT_STREAMING -> "client_stream";
            case SERVER_STREAMING -> "server_stream";
            default -> "bidi_stream";
        };
        return new RpcCounters(
                metrics,
                monitoring.histograms(),
                type,
                Objects.requireNonNullElse(method.getServiceName(), ""),
                Objects.requireNonNullElse(method.getBareMethodName(), ""));
    }
}
