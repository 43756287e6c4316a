/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.EncodedResponse;
import dev.quorate.api.rpc.ElectionMethods;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.transport.CallMonitoring;
import dev.quorate.api.transport.CallTracer;
import dev.quorate.logging.Logs;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Reply;
import dev.quorate.transport.http.route.ReplyStream;
import dev.quorate.wire.rpc.CallStats;
import dev.quorate.wire.rpc.RpcCounters;
import dev.quorate.wire.rpc.RpcTable;
import dev.quorate.wire.rpc.ServerStreamRpc;
import dev.quorate.wire.rpc.UnaryRpc;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Request for an RPC. Confined to the event loop.
 *
 * <p>Headers have the effect of gRPC metadata: {@code Authorization} contains the token, {@code Grpc-Metadata-}
 * precedes the name of other metadata, and {@code Grpc-Timeout} limits the time of a unary RPC.
 */
final class GatewayCall {
    /**
     * Shared by all requests.
     *
     * @param services services of the member
     * @param messageBytesMax maximum size of an encoded request
     * @param budget limits the requests until they are answered
     * @param slots limits the number of concurrent calls
     * @param loop runs tasks on the event loop
     * @param pool runs tasks that block or take long
     * @param monitoring log lines and measurements of calls
     */
    record Settings(
            Services services,
            int messageBytesMax,
            RequestBudget budget,
            CallSlots slots,
            Executor loop,
            Executor pool,
            CallMonitoring monitoring) {}

    private static final Logger LOG = Logs.of(GatewayCall.class);

    /** Longest request that is decoded in one step on the event loop. */
    private static final int SHORT_BYTES = 64 << 10;

    private static final int OK = 200;
    private static final String BEARER = "Bearer ";
    private static final Pattern TIMEOUT = Pattern.compile("([0-9]{1,18})([HMSmun])");

    private final Settings settings;
    private final GatewayMethod method;
    private final HttpRequest request;
    private final JsonValues values;
    private final RpcCounters counters;
    private final ResponseMemory memory;
    private volatile CallTracer.@Nullable Span span;

    /** Completes on the event loop when the caller is identified. Nothing is read before. */
    private final CompletableFuture<Void> identified = new CompletableFuture<>();

    GatewayCall(
            Settings settings, GatewayMethod method, RpcCounters counters, HttpRequest request, MemoryShare responses) {
        this.settings = settings;
        this.method = method;
        this.request = request;
        this.values = new JsonValues(
                request.body(), jsonBytesMax(settings.messageBytesMax()), settings.budget(), settings.loop());
        this.counters = counters;
        this.memory = new ResponseMemory(responses);
    }

    /** Returns the limit for a request in JSON, which is longer than its message because of base64 and names. */
    static int jsonBytesMax(int messageBytesMax) {
        return (int) Math.min(Integer.MAX_VALUE / 2, 4L * messageBytesMax);
    }

    /** Serves the request. */
    CompletableFuture<? extends Reply> serve() {
        request.disconnected().thenRunAsync(() -> values.fail(new CancellationException()), settings.loop());
        request.disconnected().thenRun(memory::close);
        values.expect(Body.statedLength(request.header("Content-Length").orElse(null)));
        identify();
        if (method.rpc() instanceof UnaryRpc<?, ?> unary) {
            return attempt(() -> unary(unary))
                    .whenComplete((reply, failure) -> values.release())
                    .exceptionally(failure -> {
                        memory.close();
                        return GatewayStatus.of(failure).page();
                    });
        } else if (method.rpc().equals(RpcTable.WATCH)) {
            return stream(
                    () -> guarded(new WatchResponses(streamServices().watches(), this::nextMessage, settings.loop())));
        } else if (method.rpc().equals(RpcTable.LEASE_KEEP_ALIVE)) {
            return stream(() ->
                    guarded(new KeepAliveResponses(streamServices().leases(), this::nextMessage, settings.loop())));
        }
        CompletableFuture<Bytes> read = message();
        // There is no reply if the client disconnects before the first response.
        read.runAfterBothAsync(request.disconnected(), values::release, settings.loop());
        return read.thenComposeAsync(
                        message -> stream(() -> {
                            counters.received();
                            return open(message);
                        }),
                        settings.loop())
                .whenComplete((reply, failure) -> values.release())
                .exceptionally(failure -> GatewayStatus.of(failure).page());
    }

    /**
     * Restricts a caller without a user to short requests. These reach the service, which knows the RPCs that need no
     * user, answers with the errors of etcd, and records its refusals in the audit log.
     */
    private void identify() {
        attempt(() -> settings.services().as(caller()).auth().checkCaller())
                .whenCompleteAsync(
                        (known, failure) -> {
                            boolean hasUsers = !(failure instanceof UnsupportedOperationException);
                            if (failure != null && GatewayStatus.codeOf(failure) == StatusCode.UNAVAILABLE) {
                                identified.completeExceptionally(failure); // or the call would wait a second time
                            } else if (failure != null && hasUsers) {
                                values.restrict(failure);
                            }
                            identified.complete(null);
                        },
                        settings.loop());
    }

    private CompletableFuture<Reply> stream(Supplier<CompletableFuture<? extends Responses>> start) {
        return new GatewayStream(method.response(), settings, counters, code -> endSpan(code, null))
                .open(
                        () -> {
                            startSpan();
                            admit();
                            return start.get();
                        },
                        request.disconnected());
    }

    private CompletableFuture<? extends Responses> open(Bytes message) {
        if (method.rpc() instanceof ServerStreamRpc<?> stream) {
            return stream.call(settings.services().as(caller()), message, memory)
                    .thenApply(source -> new ProducedResponses(source, memory, settings.loop(), settings.pool()));
        } else if (method.rpc().equals(RpcTable.OBSERVE)) {
            Bytes name = ElectionMethods.OBSERVE.request().decode(message).name();
            return guarded(new LeaderResponses(streamServices().elections(), name, settings.loop()));
        }
        throw new IllegalArgumentException("no gateway for " + method.rpc().name());
    }

    private Services streamServices() {
        return settings.services().asStream(caller());
    }

    /** Returns the caller without the name in its certificate, which does not identify the user of a gateway. */
    private Caller caller() {
        String token = request.header("Grpc-Metadata-Token")
                .or(() -> request.header("Authorization"))
                .or(() -> request.header("Grpc-Metadata-Authorization"))
                .orElse("");
        return Caller.client(
                token.startsWith(BEARER) ? token.substring(BEARER.length()) : token,
                "",
                request.caller().address());
    }

    private CompletableFuture<Responses> guarded(Responses responses) {
        return CompletableFuture.completedFuture(
                requiresLeader()
                        ? new GuardedResponses(responses, settings.services().health(), settings.loop())
                        : responses);
    }

    private boolean requiresLeader() {
        return request.header("Grpc-Metadata-Hasleader").orElse("").equals("true");
    }

    private void admit() {
        if (settings.services().health().isLearner() && !method.rpc().servedByLearners()) {
            throw EtcdError.NOT_SUPPORTED_FOR_LEARNER.exception();
        }
        if (requiresLeader() && !settings.services().health().hasLeader()) {
            throw EtcdError.NO_LEADER.exception();
        }
    }

    /** Reads the request message. The rest of the body is ignored, as in etcd. */
    private CompletableFuture<Bytes> message() {
        return nextValue().thenCompose(this::decoded).thenApply(values::keep);
    }

    private CompletableFuture<Bytes> nextValue() {
        return identified.thenCompose(known -> values.next());
    }

    private CompletableFuture<Bytes> decoded(Bytes value) {
        Executor executor = value.length() <= SHORT_BYTES ? Runnable::run : settings.pool();
        return attempt(() -> CompletableFuture.supplyAsync(() -> decode(value), executor));
    }

    /** Reads the next message of a call that has several. */
    private CompletableFuture<Optional<Bytes>> nextMessage() {
        return nextValue()
                .thenCompose(value -> decoded(value)
                        .whenComplete((message, failure) -> values.release())
                        .thenApply(message -> {
                            counters.received(); // etcd counts the end as well
                            trace(message);
                            return value.isEmpty() ? Optional.empty() : Optional.of(message);
                        }));
    }

    private Bytes decode(Bytes value) {
        Bytes message = value.isEmpty() ? Bytes.EMPTY : RequestDecoder.decode(method.request(), value);
        if (message.length() > settings.messageBytesMax()) {
            new CallStats(settings.monitoring())
                    .failed(method.rpc().name(), caller(), message, EtcdError.REQUEST_TOO_LARGE.text());
            throw GatewayStatus.tooLarge(message.length(), settings.messageBytesMax());
        }
        counters.addReceivedBytes(message.length());
        return message;
    }

    private <A> CompletableFuture<Reply> unary(UnaryRpc<?, A> rpc) {
        long timeoutNanos = timeoutNanos();
        return message()
                .thenComposeAsync(
                        message -> withSlot(() -> logged(rpc, message, call(rpc, message, timeoutNanos))),
                        settings.loop())
                .thenApplyAsync(this::reply, settings.loop());
    }

    /** Encodes the response and logs the call if it was slow. */
    private <A> CompletableFuture<EncodedResponse> logged(
            UnaryRpc<?, A> rpc, Bytes message, CompletableFuture<A> response) {
        CallStats stats = new CallStats(settings.monitoring());
        long startNanos = stats.now();
        return response.thenApplyAsync(result -> rpc.encode(result, memory), settings.loop())
                .whenComplete((encoded, failure) -> {
                    boolean slow = stats.isSlow(startNanos);
                    A result = failure == null ? response.join() : null;
                    int bytes = failure == null ? (int) encoded.lengthBytes() : 0;
                    if (failure != null) {
                        stats.failed(rpc.name(), caller(), message, FailureText.of(EtcdException.causeOf(failure)));
                    } else if (slow || bytes > SHORT_BYTES) {
                        stats.answered(rpc.name(), caller(), slow, message, result, bytes);
                    }
                    if (slow || LOG.isDebugEnabled()) {
                        LoggingEventBuilder line = slow ? LOG.atWarn() : LOG.atDebug();
                        String remote = request.caller().address();
                        Map<String, Object> values =
                                stats.describe(rpc.name(), remote, startNanos, message, result, bytes);
                        for (Map.Entry<String, Object> value : values.entrySet()) {
                            line = line.addKeyValue(value.getKey(), value.getValue());
                        }
                        line.log("request stats");
                    }
                });
    }

    private long timeoutNanos() {
        String header = request.header("Grpc-Timeout").orElse("");
        if (header.isEmpty()) {
            return Long.MAX_VALUE;
        }
        Matcher timeout = TIMEOUT.matcher(header);
        if (!timeout.matches()) {
            throw new EtcdException(StatusCode.INVALID_ARGUMENT, "invalid grpc-timeout: " + header);
        }
        TimeUnit unit = switch (timeout.group(2)) {
            case "H" -> TimeUnit.HOURS;
            case "M" -> TimeUnit.MINUTES;
            case "S" -> TimeUnit.SECONDS;
            case "m" -> TimeUnit.MILLISECONDS;
            case "u" -> TimeUnit.MICROSECONDS;
            default -> TimeUnit.NANOSECONDS;
        };
        return unit.toNanos(Long.parseLong(timeout.group(1)));
    }

    private <A> CompletableFuture<A> call(UnaryRpc<?, A> rpc, Bytes message, long timeoutNanos) {
        trace(message);
        admit();
        Services services = settings.services().as(caller());
        CompletableFuture<A> response = message.length() <= SHORT_BYTES
                ? rpc.call(services, message, memory)
                : CompletableFuture.supplyAsync(() -> rpc.call(services, message, memory), settings.pool())
                        .thenCompose(Function.identity());
        request.disconnected().thenRun(() -> response.cancel(false));
        if (timeoutNanos == Long.MAX_VALUE) {
            return response;
        }
        CompletableFuture<A> limited = response.copy().orTimeout(timeoutNanos, TimeUnit.NANOSECONDS);
        limited.whenComplete((result, failure) -> response.cancel(false)); // no effect if the future has completed
        return limited;
    }

    private <T> CompletableFuture<T> withSlot(Supplier<CompletableFuture<T>> call) {
        CompletableFuture<Void> slot = settings.slots().acquire();
        request.disconnected().thenRun(() -> slot.cancel(false));
        return slot.thenCompose(granted -> {
            startSpan();
            counters.startedWithoutVersion();
            counters.received();
            long startNanos = settings.monitoring().clock().monotonicNanos();
            return attempt(call)
                    .whenCompleteAsync(
                            (result, failure) -> {
                                counters.sent(); // etcd counts an error as response
                                StatusCode code = failure == null ? StatusCode.OK : GatewayStatus.codeOf(failure);
                                counters.handled(code);
                                endSpan(code, failure);
                                counters.took(settings.monitoring().clock().monotonicNanos() - startNanos);
                                settings.slots().release();
                            },
                            settings.loop());
        });
    }

    /** Takes the parent from metadata, as etcd does, or else from the headers that HTTP clients send. */
    private void startSpan() {
        CallTracer tracer = settings.monitoring().tracer();
        if (tracer != null) {
            Map<String, List<String>> headers = request.headers();
            String prefix = headers.containsKey("Grpc-Metadata-Traceparent") ? "Grpc-Metadata-" : "";
            span = tracer.start(method.rpc().name(), name -> headers.get(prefix + name), null);
        }
    }

    private void trace(Bytes message) {
        if (span != null) {
            span.received(message);
        }
    }

    private void endSpan(StatusCode code, @Nullable Throwable failure) {
        if (span != null) {
            span.end(code, failure == null ? "" : FailureText.of(EtcdException.causeOf(failure)));
        }
    }

    private static <T> CompletableFuture<T> attempt(Supplier<CompletableFuture<T>> call) {
        try {
            return call.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private Reply reply(EncodedResponse encoded) {
        counters.addSentBytes(encoded.lengthBytes());
        if (encoded.lengthBytes() > ResponseMemory.FREE_BYTES || !encoded.isResident()) {
            return new ReplyStream(
                    OK,
                    successHeaders(),
                    new LongMessage(method.response(), encoded, memory, settings.loop(), settings.pool()));
        }
        memory.close();
        Bytes message = encoded.next(ResponseMemory.FREE_BYTES);
        JsonText text = new JsonText(2 * message.length() + 128);
        JsonMessage.write(method.response(), new ProtoReader(message), text);
        return new Page(OK, successHeaders(), text.take());
    }

    /** Returns the headers of a response that begins with a message. */
    static Map<String, String> successHeaders() {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put(Page.TYPE, GatewayRoutes.JSON);
        headers.put("Grpc-Metadata-Content-Type", "application/grpc");
        return headers;
    }
}
