/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.rpc.ElectionMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.text.FailureText;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One call through grpc-java. Thread-safe. */
final class GrpcCall extends ClientCall.Listener<Bytes> implements Channel.Call {
    /**
     * Texts with which grpc-java ends a stream that the server has refused (RFC 9113, 8.7). Its API has no other sign
     * of that. With a text that is missing here, the outcome counts as unknown, which is safe.
     */
    private static final Pattern REFUSED = Pattern.compile(
            "RST_STREAM closed stream\\. HTTP/2 error code: REFUSED_STREAM|(Abrupt )?GOAWAY closed \\w+ stream");

    /**
     * The same for a stream that came too late for its connection, if its headers were not written: they precede the
     * request on the socket.
     */
    private static final Pattern TOO_LATE =
            Pattern.compile("GOAWAY shut down transport|Stream IDs have been exhausted");

    /** Texts of grpc-go and grpc-java for a message that is too large to be received, with its size. */
    private static final Pattern TOO_LARGE = Pattern.compile(
            "(?:grpc: received message larger than max \\(|gRPC message exceeds maximum size \\d+: )(\\d+)");

    private static final int CAUSES_MAX = 10;

    private final Method<?, ?> method;
    private final CallOptions options;
    private final int sendBytesMax;
    private final Channel.Listener listener;
    private final Queue<Consumer<ClientCall<Bytes, Bytes>>> steps = new ConcurrentLinkedQueue<>();
    private final AtomicInteger stepCount = new AtomicInteger(1); // the first step is the start
    private volatile @Nullable Connection connection;
    private volatile @Nullable ClientCall<Bytes, Bytes> call;
    private volatile @Nullable EtcdException ownFailure; // why this side has ended the call
    private volatile int requestBytes;
    private volatile boolean hasStream;
    private volatile boolean headersSent;
    private volatile boolean answered;
    private boolean responded; // confined to the listener's methods

    /** Deliveries in progress, and one for the open call. The listener gets the end when none is left. */
    private final AtomicInteger deliveries = new AtomicInteger(1);

    private final AtomicReference<@Nullable Runnable> ending = new AtomicReference<>();

    GrpcCall(Method<?, ?> method, CallOptions options, int sendBytesMax, Channel.Listener listener) {
        this.method = method;
        this.options = options;
        this.sendBytesMax = sendBytesMax;
        this.listener = listener;
    }

    /** Ends the call instead of starting it. */
    void refuse(EtcdException failure) {
        ownFailure = failure;
        listener.onEnd(failure, true);
    }

    void start(Connection on, Bytes request) {
        if (request.length() > sendBytesMax) {
            refuse(tooLarge(request));
            return;
        }
        Metadata headers = new Metadata();
        options.metadata()
                .forEach((name, value) -> headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value));
        io.grpc.CallOptions traced = io.grpc.CallOptions.DEFAULT.withStreamTracerFactory(new Tracing());
        ClientCall<Bytes, Bytes> started = on.newCall(
                method.name(),
                method.kind(),
                options.timeoutNanos() == 0
                        ? traced
                        : traced.withDeadlineAfter(options.timeoutNanos(), TimeUnit.NANOSECONDS));
        requestBytes = request.length();
        connection = on;
        call = started;
        if (!on.add(this)) {
            refuse(Objects.requireNonNullElseGet(
                    on.abortion(), () -> new EtcdException(StatusCode.UNAVAILABLE, "the connection is draining")));
            return;
        }
        started.start(this, headers);
        started.request(isUnary() ? 2 : 1); // a second response would otherwise hold back the end
        started.sendMessage(request);
        if (method.kind() != Method.Kind.BIDI_STREAMING) {
            started.halfClose();
        }
        runFurtherSteps();
    }

    private boolean isUnary() {
        return method.kind() == Method.Kind.UNARY;
    }

    /** Returns whether the call stays open as long as the client wants, and can be resumed. */
    boolean isLongLived() {
        return method.kind() == Method.Kind.BIDI_STREAMING || method.name().equals(ElectionMethods.OBSERVE.name());
    }

    boolean isSent() {
        return headersSent;
    }

    private EtcdException tooLarge(Bytes request) {
        return new EtcdException(
                StatusCode.RESOURCE_EXHAUSTED,
                "trying to send message larger than max (" + request.length() + " vs. " + sendBytesMax + ")");
    }

    @Override
    public void send(Bytes request) {
        if (request.length() > sendBytesMax) {
            end(tooLarge(request));
        } else {
            step(started -> started.sendMessage(request));
        }
    }

    @Override
    public void next() {
        step(started -> started.request(1));
    }

    @Override
    public void cancel() {
        end(EtcdError.CONTEXT_CANCELED.exception());
    }

    void end(EtcdException failure) {
        step(started -> {
            ownFailure = failure;
            started.cancel(failure.getMessage(), null);
            if (hasStream) { // grpc-java never ends a call with unread responses whose connection is gone
                finish(failure, false);
            }
        });
    }

    private void finish(@Nullable EtcdException failure, boolean unprocessed) {
        if (ending.compareAndSet(null, () -> listener.onEnd(failure, unprocessed))) {
            Objects.requireNonNull(connection).remove(this);
            delivered();
        }
    }

    private void deliver(Runnable delivery) {
        if (deliveries.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0) {
            try {
                delivery.run();
            } finally {
                delivered();
            }
        }
    }

    private void delivered() {
        if (deliveries.decrementAndGet() == 0) {
            Objects.requireNonNull(ending.get()).run();
        }
    }

    /**
     * Runs a step on the call of gRPC, which is not thread-safe. If a thread is running a step, it runs this one
     * afterwards. A lock could deadlock, because gRPC may call the listener during a step.
     */
    private void step(Consumer<ClientCall<Bytes, Bytes>> step) {
        if (ownFailure == null) {
            steps.add(step);
            if (stepCount.getAndIncrement() == 0) {
                runStep();
                runFurtherSteps();
            }
        }
    }

    private void runFurtherSteps() {
        while (stepCount.decrementAndGet() > 0) {
            runStep();
        }
    }

    private void runStep() {
        Consumer<ClientCall<Bytes, Bytes>> step = steps.remove();
        if (ownFailure == null) {
            step.accept(Objects.requireNonNull(call));
        }
    }

    @Override
    public void onMessage(Bytes response) {
        if (responded && isUnary()) {
            end(new EtcdException(StatusCode.INTERNAL, "the server has sent more than one response"));
        } else if (ownFailure == null) {
            responded = true;
            deliver(() -> listener.onResponse(response));
        }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        String text = textOf(status);
        boolean refused = !answered
                && (REFUSED.matcher(text).lookingAt()
                        || (!headersSent && TOO_LATE.matcher(text).lookingAt()));
        EtcdException failure = ownFailure;
        if (failure == null && !status.isOk()) {
            failure = refused ? new EtcdException(StatusCode.UNAVAILABLE, text) : failureOf(status);
        }
        String purpose = Objects.requireNonNull(connection).purpose;
        if (failure != null && failure.code() == StatusCode.UNAVAILABLE && !hasStream && !purpose.isEmpty()) {
            failure = new EtcdException(StatusCode.UNAVAILABLE, purpose + failure.getMessage());
        }
        finish(failure, refused || !hasStream || rejectsSize(status, text));
    }

    /** A response that is too large, for this client or a proxy, has the same texts but another size. */
    private boolean rejectsSize(Status status, String text) {
        if (status.getCode() != Status.Code.RESOURCE_EXHAUSTED || !isUnary()) {
            return false;
        }
        Matcher size = TOO_LARGE.matcher(text);
        return size.lookingAt() && size.group(1).equals(Integer.toString(requestBytes));
    }

    private EtcdException failureOf(Status status) {
        EtcdException abortion = Objects.requireNonNull(connection).abortion();
        if (abortion != null && status.getCode() == Status.Code.UNAVAILABLE) {
            return abortion;
        }
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED && options.timeoutNanos() != 0) {
            return EtcdError.CONTEXT_DEADLINE_EXCEEDED.exception();
        }
        // grpc-java reports some broken connections as UNKNOWN. The status of a server never has a cause.
        boolean broken = status.getCode() == Status.Code.UNKNOWN && status.getCause() instanceof IOException;
        return new EtcdException(
                broken
                        ? StatusCode.UNAVAILABLE
                        : StatusCode.values()[status.getCode().value()],
                textOf(status));
    }

    /** Returns the text of a status, with its root cause and without the details that Netty adds in further lines. */
    static String textOf(Status status) {
        String text = Objects.requireNonNullElse(status.getDescription(), "");
        Throwable cause = status.getCause();
        if (cause == null) {
            return text;
        }
        for (int depth = 0; depth < CAUSES_MAX && cause.getCause() != null; depth++) {
            cause = cause.getCause();
        }
        return text.lines().findFirst().map(line -> line + ": ").orElse("") + FailureText.of(cause);
    }

    /** Reports a part of a response. The only response of a call must fit into its reservation. */
    private void arrived(long bytes) {
        if (!isUnary() || options.memory().tryUse(bytes)) {
            deliver(() -> listener.onArriving(bytes));
        } else {
            end(
                    method.idempotent()
                            ? EtcdError.REQUEST_TOO_MANY_REQUESTS.exception()
                            : ResponseMemory.droppedFailure());
        }
    }

    private final class Tracing extends ClientStreamTracer.Factory {
        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            if (!method.idempotent()) {
                options.memory().require();
            }
            return new ClientStreamTracer() {
                @Override
                public void streamCreated(Attributes transport, Metadata sent) {
                    hasStream = true;
                }

                @Override
                public void outboundHeaders() {
                    headersSent = true;
                }

                @Override
                public void inboundHeaders() {
                    answered = true;
                }

                @Override
                public void inboundTrailers(Metadata trailers) {
                    answered = true;
                }

                @Override
                public void inboundWireSize(long bytes) {
                    arrived(bytes);
                }
            };
        }
    }
}
