/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Health;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.ListenerSettings;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;

/** Client port on real sockets with fake services, and clients for gRPC and plain sockets. */
public final class FakeMember implements AutoCloseable, Health {
    static final int REQUEST_BYTES_MAX = 4096;

    private final Map<String, Function<Object[], Object>> answers = new HashMap<>();
    private final MemoryBudget memory;
    private final ApiTransport.Running running;
    private final InetSocketAddress address;
    private final ManagedChannel channel;
    private Route route = Route.DIRECT;
    volatile boolean hasLeader = true;
    volatile boolean learner;
    final List<Consumer<Boolean>> servingListeners = new CopyOnWriteArrayList<>();
    final List<Runnable> lost = new CopyOnWriteArrayList<>();
    final List<Caller> callers = new CopyOnWriteArrayList<>();
    final Map<String, Executor> workers = new ConcurrentHashMap<>();
    final BlockingQueue<Throwable> faults = new LinkedBlockingQueue<>();

    /** The two ways in which the server serves a short unary call. */
    enum Route {
        DIRECT,
        GRPC
    }

    FakeMember(Route route) throws IOException {
        this();
        this.route = route;
    }

    public FakeMember() throws IOException {
        this(new ListenerSettings(
                List.of("http://127.0.0.1:0"),
                REQUEST_BYTES_MAX,
                0xFFFF_FFFFL,
                TimeUnit.SECONDS.toNanos(5),
                TimeUnit.HOURS.toNanos(2),
                TimeUnit.SECONDS.toNanos(20)));
    }

    FakeMember(ListenerSettings settings) throws IOException {
        this(settings, MemoryBudget.ofJvm());
    }

    FakeMember(ListenerSettings settings, MemoryBudget memory) throws IOException {
        this.memory = memory;
        running = new GrpcApiTransport()
                .prepare(
                        port(Services.class),
                        settings,
                        Metrics.NONE,
                        faults::add,
                        (name, worker) -> workers.put(name, worker));
        running.listen();
        URI url = URI.create(running.clientUrls().get(0));
        address = new InetSocketAddress(url.getHost(), url.getPort());
        channel = NettyChannelBuilder.forAddress(address)
                .usePlaintext()
                .disableRetry() // would sometimes end a request in a frame of its own, which only gRPC serves
                .intercept(new Routing())
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .flowControlWindow(1 << 16)
                .build();
    }

    /** Sets the implementation of a service method, such as {@code Kv.put}. */
    FakeMember when(String method, Function<Object[], Object> answer) {
        answers.put(method, answer);
        return this;
    }

    FakeMember answer(String method, Object answer) {
        return when(method, arguments -> CompletableFuture.completedFuture(answer));
    }

    private <T> T port(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getReturnType() == MemoryBudget.class) {
                        return memory;
                    }
                    if (method.getName().equals("renewalsAtOnce")) {
                        return 1;
                    }
                    if (method.getName().equals("within")) {
                        return proxy;
                    }
                    if (type == Services.class) {
                        if (arguments != null) {
                            callers.add((Caller) arguments[0]); // as and asStream
                        }
                        return method.getReturnType() == Health.class ? this : port(method.getReturnType());
                    }
                    String name = type.getSimpleName() + "." + method.getName();
                    Function<Object[], Object> answer = Objects.requireNonNull(answers.get(name), name);
                    return answer.apply(arguments);
                }));
    }

    public Services services() {
        return port(Services.class);
    }

    /** Waits for an error that stops the member, and returns it. */
    Throwable awaitFault() {
        try {
            return faults.take();
        } catch (InterruptedException e) {
            throw new AssertionError("interrupted", e);
        }
    }

    InetSocketAddress address() {
        return address;
    }

    ManagedChannel channel() {
        return channel;
    }

    static MethodDescriptor<byte[], byte[]> method(String name, MethodDescriptor.MethodType type) {
        return MethodDescriptor.<byte[], byte[]>newBuilder()
                .setType(type)
                .setFullMethodName(name)
                .setRequestMarshaller(ByteArrays.INSTANCE)
                .setResponseMarshaller(ByteArrays.INSTANCE)
                .build();
    }

    byte[] call(String name, byte[] request) {
        return call(name, request, new Metadata());
    }

    byte[] call(String name, byte[] request, Metadata headers) {
        return ClientCalls.blockingUnaryCall(
                io.grpc.ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
                method(name, MethodDescriptor.MethodType.UNARY),
                CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS),
                request);
    }

    /** Returns the status code and text of a failed call, or {@code OK}. */
    String failure(String name, byte[] request) {
        return failure(name, request, new Metadata());
    }

    String failure(String name, byte[] request, Metadata headers) {
        try {
            call(name, request, headers);
            return "OK";
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() + ": " + e.getStatus().getDescription();
        }
    }

    /** Sends texts in separate packets, and returns all that the server sends until it closes the connection. */
    String raw(String... pieces) throws IOException {
        try (Socket socket = new Socket(address.getAddress(), address.getPort())) {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(30_000);
            for (String piece : pieces) {
                socket.getOutputStream().write(piece.getBytes(StandardCharsets.ISO_8859_1));
                socket.getOutputStream().flush();
            }
            InputStream in = socket.getInputStream();
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    void stopServer() {
        running.close();
    }

    @Override
    public void close() {
        channel.shutdownNow();
        running.close();
    }

    @Override
    public CompletableFuture<Check> check(String name) {
        return CompletableFuture.completedFuture(new Check(name, ""));
    }

    @Override
    public CompletableFuture<String> health(boolean serializable, Set<String> excludedAlarms) {
        return CompletableFuture.completedFuture("");
    }

    @Override
    public boolean hasLeader() {
        return hasLeader;
    }

    @Override
    public boolean isLearner() {
        return learner;
    }

    @Override
    public Runnable whenLeaderLost(Runnable then) {
        lost.add(then);
        return () -> lost.remove(then);
    }

    @Override
    public void whenServingChanges(Consumer<Boolean> listener) {
        listener.accept(true);
        servingListeners.add(listener);
    }

    @Override
    public String clusterVersion() {
        return "3.7.0";
    }

    @Override
    public String storageVersion() {
        return "3.7.0";
    }

    /** Adds a header that has no meaning, but that only gRPC handles. */
    private final class Routing implements ClientInterceptor {
        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            Metadata headers = new Metadata();
            if (route == Route.GRPC) {
                headers.put(Metadata.Key.of("host", Metadata.ASCII_STRING_MARSHALLER), "localhost");
            }
            return MetadataUtils.newAttachHeadersInterceptor(headers).interceptCall(method, options, next);
        }
    }

    private enum ByteArrays implements MethodDescriptor.Marshaller<byte[]> {
        INSTANCE;

        @Override
        public InputStream stream(byte[] value) {
            return new java.io.ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new java.io.UncheckedIOException(e);
            }
        }
    }
}
