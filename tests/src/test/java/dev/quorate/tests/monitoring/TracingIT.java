/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.monitoring;

import static dev.quorate.raft.spi.contract.TlsConnectionContract.assumeIpv6;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.monitoring.SpanReceiver.Span;
import dev.quorate.wire.etcdserverpb.AuthenticateRequest;
import dev.quorate.wire.etcdserverpb.LeaseGrantRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import dev.quorate.wire.etcdserverpb.WatchCreateRequest;
import dev.quorate.wire.etcdserverpb.WatchRequest;
import dev.quorate.wire.v3lockpb.LockRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tracing flags of the server process. Each call names a parent in a trace of its own, which has a number. */
@Tag("extended")
class TracingIT {
    private static final String PARENT = "00f067aa0ba902b7";
    private static final String PUT = "etcdserverpb.KV/Put";
    private static final String RANGE = "etcdserverpb.KV/Range";
    private static final String WATCH = "etcdserverpb.Watch/Watch";
    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final String TXN = "etcdserverpb.KV/Txn";
    private static final String LOCK = "v3lockpb.Lock/Lock";
    private static final String PUT_JSON = "{\"key\":\"aw==\"}";
    private static final WatchRequest WATCH_KEY = WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY).setPrevKv(true))
            .build();
    private static final Pattern TRACING = Pattern.compile("io.opentelemetry|dev.quorate.tracing");
    private static final String DROPPING = "dropping spans";

    /** What {@link #makeCalls} gives, on etcd as on Quorate. */
    private static final String SPANS = """
            1 etcdserverpb.KV/Put SERVER {rpc.response.status_code="OK"}
            1 put INTERNAL {key="k"}
            2 etcdserverpb.KV/Put SERVER {rpc.response.status_code="OK"}
            2 put INTERNAL {key="k"}
            3 etcdserverpb.KV/Range SERVER {rpc.response.status_code="OK"}
            3 range INTERNAL {count_only=false, keys_only=true, limit=7, range_begin="k", range_end="", rev=0}
            4 etcdserverpb.KV/Range SERVER {rpc.response.status_code="OUT_OF_RANGE"}
            4 range INTERNAL {count_only=false, keys_only=true, limit=7, range_begin="k", range_end="", rev=1000}
            5 etcdserverpb.KV/Txn SERVER {rpc.response.status_code="RESOURCE_EXHAUSTED"}
            6 v3lockpb.Lock/Lock SERVER {rpc.response.status_code="UNKNOWN"} ERROR etcdserver: requested lease not found
            7 etcdserverpb.KV/Put SERVER {rpc.response.status_code="OK"}
            7 put INTERNAL {key="k"}
            8 etcdserverpb.Watch/Watch SERVER {rpc.response.status_code="CANCELLED"}
            8 watch INTERNAL {fragment=false, key="k", prev_kv=false, progress_notify=false, range_end="", start_rev=0}
            9 etcdserverpb.Watch/Watch SERVER {rpc.response.status_code="CANCELLED"}
            9 watch INTERNAL {fragment=false, key="k", prev_kv=true, progress_notify=false, range_end="", start_rev=0}
            """;

    @TempDir
    Path work;

    private ServerCommand tracing(Path program, String collector) {
        return ServerCommand.of(program, work)
                .flags("--enable-distributed-tracing", "--distributed-tracing-address=" + collector);
    }

    private static String traceparent(int trace) {
        return String.format(Locale.ROOT, "00-%032d-%s-01", trace, PARENT);
    }

    private static PutRequest put(int valueBytes) {
        return PutRequest.newBuilder()
                .setKey(KEY)
                .setValue(ByteString.copyFromUtf8("v".repeat(valueBytes)))
                .build();
    }

    /** A call that has sent its request. The future completes with its first response, or with its end. */
    private record Call(ClientCall<Message, Empty> grpc, CompletableFuture<Status.Code> answer) {
        Status.Code await() {
            return answer.orTimeout(1, TimeUnit.MINUTES).join();
        }
    }

    private static Call call(ManagedChannel channel, String traceparent, String method, Message request) {
        boolean stream = method.equals(WATCH);
        ClientCall<Message, Empty> call = channel.newCall(
                MethodDescriptor.newBuilder(
                                ProtoUtils.marshaller(request), ProtoUtils.marshaller(Empty.getDefaultInstance()))
                        .setType(stream ? MethodType.BIDI_STREAMING : MethodType.UNARY)
                        .setFullMethodName(method)
                        .build(),
                CallOptions.DEFAULT);
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER), traceparent);
        headers.put(Metadata.Key.of("tracestate", Metadata.ASCII_STRING_MARSHALLER), "a=b");
        CompletableFuture<Status.Code> answer = new CompletableFuture<>();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(Empty response) {
                        answer.complete(Status.Code.OK);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        answer.complete(status.getCode());
                    }
                },
                headers);
        call.request(2);
        call.sendMessage(request);
        if (!stream) {
            call.halfClose();
        }
        return new Call(call, answer);
    }

    /** Without retries, a client sends a short request so that the member serves it without grpc-java. */
    private static ManagedChannel channel(ServerProcess server) {
        return Rpc.channelBuilder(server.endpoint()).disableRetry().build();
    }

    /** Posts to the gateway, and disconnects once the response has begun. */
    private static void post(ServerProcess server, String header, String path, String json) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            socket.setSoTimeout(60_000);
            String request = "POST " + path + " HTTP/1.1\r\nHost: localhost\r\n" + header + "\r\nContent-Length: "
                    + json.length() + "\r\n\r\n" + json;
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            assertThat(new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
                            .readLine())
                    .contains("200");
        }
    }

    private static void makeCalls(ServerProcess server) throws IOException {
        ManagedChannel channel = channel(server);
        try {
            call(channel, traceparent(90).replaceAll("01$", "00"), PUT, put(1)).await(); // not sampled
            call(channel, traceparent(91).replace('-', '_'), PUT, put(1)).await(); // so the sampling rate decides
            call(channel, traceparent(1), PUT, put(1)).await();
            call(channel, traceparent(2), PUT, put(1200 << 10)).await(); // too long for the direct route
            RangeRequest.Builder range =
                    RangeRequest.newBuilder().setKey(KEY).setKeysOnly(true).setLimit(7);
            call(channel, traceparent(3), RANGE, range.build()).await();
            call(channel, traceparent(4), RANGE, range.setRevision(1000).build())
                    .await();
            call(
                            channel,
                            traceparent(5),
                            TXN,
                            TxnRequest.newBuilder()
                                    .addSuccess(RequestOp.newBuilder().setRequestPut(put(2100 << 10)))
                                    .build())
                    .await();
            call(
                            channel,
                            traceparent(6),
                            LOCK,
                            LockRequest.newBuilder().setName(KEY).setLease(5).build())
                    .await();
            post(server, "Grpc-Metadata-Traceparent: " + traceparent(7), "/v3/kv/put", PUT_JSON);
            post(
                    server,
                    "Grpc-Metadata-Traceparent: " + traceparent(8),
                    "/v3/watch",
                    "{\"create_request\":{\"key\":\"aw==\"}}");
            Call cancelled = call(channel, traceparent(9), WATCH, WATCH_KEY);
            cancelled.await();
            cancelled.grpc().cancel("enough", null);
        } finally {
            channel.shutdown();
        }
    }

    /** Returns a line for a span, without the attributes that are the same for all calls. It checks those. */
    private static String describe(Span span, List<Span> all, int port) {
        int trace = Integer.parseInt(span.trace());
        Map<String, Object> own = new TreeMap<>(span.attributes().own());
        assertThat(span.attributes().resource())
                .isEqualTo(Map.of("service.name", "\"store\"", "service.instance.id", "\"m1\""));
        if (span.kind().equals("SERVER")) {
            assertThat(span.parent()).isEqualTo(PARENT);
            assertThat(own.remove("rpc.system.name")).isEqualTo("\"grpc\"");
            assertThat(own.remove("rpc.method")).isEqualTo('"' + span.name() + '"');
            Object address = own.remove("server.address") + ":" + own.remove("server.port");
            if (trace != 7 && trace != 8) { // the gateway of Quorate does not know its port
                assertThat(address).isEqualTo("\"127.0.0.1\":" + port);
                assertThat(span.attributes().state()).isEqualTo("a=b");
            }
        } else {
            assertThat(all)
                    .anyMatch(parent ->
                            parent.id().equals(span.parent()) && parent.trace().equals(span.trace()));
        }
        return (trace + " " + span.name() + " " + span.kind() + " " + own + " " + span.error()).strip();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void sendsTheSpansOfEtcd(boolean realEtcd) throws IOException, InterruptedException {
        Path program = realEtcd ? TestPrograms.etcdProgramOrSkip("etcd") : TestPrograms.quorate();
        try (SpanReceiver receiver = new SpanReceiver(0);
                ServerProcess server = tracing(program, "127.0.0.1:" + receiver.port())
                        .flags("--distributed-tracing-service-name=store", "--distributed-tracing-instance-id=m1")
                        .process(process -> process.environment().put("OTEL_BSP_SCHEDULE_DELAY", "100")) // for etcd
                        .start()) {
            makeCalls(server);
            Conditions.await(
                    "all spans",
                    () -> withoutTxn(receiver).size() >= SPANS.lines().count());
            List<Span> spans = withoutTxn(receiver);
            assertThat(spans.stream().map(span -> describe(span, spans, server.port())))
                    .containsExactlyInAnyOrderElementsOf(SPANS.lines().toList());
        }
    }

    /** The lock of etcd has a child for its transaction. */
    private static List<Span> withoutTxn(SpanReceiver receiver) {
        return receiver.spans().stream()
                .filter(span -> !span.name().equals("txn"))
                .toList();
    }

    private static Span awaitCall(SpanReceiver receiver, Predicate<Span> wanted) {
        Predicate<Span> call = wanted.and(span -> span.kind().equals("SERVER"));
        Conditions.await("the span of a call", () -> receiver.spans().stream().anyMatch(call));
        return receiver.spans().stream().filter(call).findFirst().orElseThrow();
    }

    private static Object awaitCode(SpanReceiver receiver, int trace) {
        return awaitCall(receiver, span -> traceparent(trace).contains(span.trace()))
                .attributes()
                .own()
                .getOrDefault("rpc.response.status_code", "");
    }

    @Test
    void endsTheSpanOfEveryCallAndRevealsNoSecret() throws IOException, InterruptedException {
        try (SpanReceiver receiver = new SpanReceiver(0);
                ServerProcess server = tracing(TestPrograms.quorate(), "127.0.0.1:" + receiver.port())
                        .flags("--distributed-tracing-sampling-rate=1000000")
                        .start()) {
            ManagedChannel channel = channel(server);
            ManagedChannel closed = channel(server);
            try {
                assertThat(call(channel, "00-malformed", PUT, put(8)).await()).isEqualTo(Status.Code.OK);
                AuthenticateRequest login = AuthenticateRequest.newBuilder()
                        .setName("a")
                        .setPassword("vvvvvvvv")
                        .build();
                call(channel, traceparent(1), "etcdserverpb.Auth/Authenticate", login)
                        .await();
                call(channel, traceparent(2), PUT, put(5 << 20)).await(); // grpc-java refuses it unread
                post(server, "traceparent: " + traceparent(3), "/v3/kv/put", PUT_JSON);
                Rpc.call(
                        channel,
                        LeaseGrantRequest.newBuilder().setID(1).setTTL(600).build());
                Rpc.call(
                        channel,
                        LeaseGrantRequest.newBuilder().setID(2).setTTL(600).build());
                LockRequest.Builder lock = LockRequest.newBuilder().setName(KEY);
                call(channel, traceparent(4), LOCK, lock.setLease(1).build()).await();
                call(closed, traceparent(5), LOCK, lock.setLease(2).build()); // a direct call that waits
                call(closed, traceparent(6), WATCH, WATCH_KEY).await();
                closed.shutdownNow();
                call(channel, traceparent(7), WATCH, WATCH_KEY).await();

                assertThat(awaitCall(receiver, span -> span.name().equals(PUT)).parent())
                        .isEmpty();
                assertThat(IntStream.rangeClosed(1, 6)
                                .mapToObj(trace -> awaitCode(receiver, trace))
                                .map(String::valueOf))
                        .containsExactly(
                                "\"FAILED_PRECONDITION\"",
                                "\"CANCELLED\"",
                                "\"OK\"",
                                "\"OK\"",
                                "\"CANCELLED\"",
                                "\"CANCELLED\"");
                server.stop();
                assertThat(awaitCode(receiver, 7))
                        .as("the stream that was open at the end")
                        .isNotEqualTo("\"OK\"");
                assertThat(receiver.spans().toString()).doesNotContain("vvvv");
            } finally {
                channel.shutdownNow();
                closed.shutdownNow();
            }
        }
    }

    private static List<String> lines(ServerProcess server, String text) throws IOException {
        return server.log().stream().filter(line -> line.contains(text)).toList();
    }

    @Test
    void servesWithoutItsCollectorAndReportsThatOnce() throws IOException, InterruptedException {
        assumeIpv6();
        int port = Ports.next();
        Path hosts = Files.writeString(
                work.resolve("hosts"), "127.0.0.1 localhost\n::1 my_collector\n127.0.0.1 my_collector\n");
        try (ServerProcess server = tracing(TestPrograms.quorate(), "my_collector:" + port)
                .javaOptions(
                        "-XX:TieredStopAtLevel=1 -Djava.net.preferIPv6Addresses=true -Djdk.net.hosts.file=" + hosts)
                .start()) {
            ManagedChannel channel = channel(server);
            try {
                read(channel, 600); // several batches
                server.awaitLine(DROPPING);
                try (SpanReceiver receiver = new SpanReceiver(port)) { // at the second address of the name
                    Conditions.await("the recovery", () -> {
                        read(channel, 1);
                        return !lines(server, "receives all spans again").isEmpty();
                    });
                    assertThat(lines(server, DROPPING))
                            .singleElement()
                            .asString()
                            .contains("my_collector", "Connection refused");

                    receiver.stopAnswering();
                    read(channel, 3000); // more spans than may wait
                    server.stop();
                }
                assertThat(lines(server, "has not received all spans")).hasSize(1);
                assertThat(lines(server, "closed etcd server")).hasSize(1);
                assertThat(String.join("\n", server.log()))
                        .doesNotContain("Exception", "stacktrace", "Failed to export");
            } finally {
                channel.shutdownNow();
            }
        }
    }

    @Test
    void bridgesAnOutageAndCountsRejectedSpansAtAUnixSocket() throws IOException, InterruptedException {
        Path socket = work.resolve("s");
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (SpanReceiver receiver = new SpanReceiver(NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(socket))
                        .channelType(NioServerDomainSocketChannel.class)
                        .bossEventLoopGroup(loop)
                        .workerEventLoopGroup(loop));
                ServerProcess server =
                        tracing(TestPrograms.quorate(), "unix://" + socket).start()) {
            assertThat(lines(server, "tracing the calls"))
                    .singleElement()
                    .asString()
                    .contains(socket.toString());
            receiver.refuseOnce(Status.UNAVAILABLE);
            post(server, "traceparent: " + traceparent(1), "/v3/kv/put", PUT_JSON);
            assertThat(awaitCode(receiver, 1)).isEqualTo("\"OK\"");
            assertThat(lines(server, DROPPING)).isEmpty();

            receiver.rejectOneSpan("the quota is used up");
            post(server, "traceparent: " + traceparent(2), "/v3/kv/put", PUT_JSON);
            server.awaitLine("the collector rejects spans: the quota is used up");
            server.stop();
            assertThat(lines(server, "\"dropped-spans\":1}")).hasSize(1);
            assertThat(lines(server, "channel option")).isEmpty();
        } finally {
            loop.shutdownGracefully();
        }
    }

    @Test
    void sendsTheLastSpansOfAMemberThatIsRemoved() throws Exception {
        List<Path> programs = List.of(TestPrograms.quorate(), TestPrograms.quorate());
        try (SpanReceiver receiver = new SpanReceiver(0);
                ClusterProcess cluster = ClusterProcess.onLoopback(
                        work,
                        programs,
                        "--enable-distributed-tracing",
                        "--distributed-tracing-address=127.0.0.1:" + receiver.port(),
                        "--strict-reconfig-check=false",
                        "--distributed-tracing-sampling-rate=1000000")) {
            Member removed = cluster.member(1);
            cluster.makeLeader(cluster.member(0));
            removed.etcdctl("member", "remove", cluster.id(removed));
            assertThat(removed.process().awaitEnd()).isZero();
            awaitCall(receiver, span -> span.name().endsWith("/MemberRemove"));
        }
    }

    private static void read(ManagedChannel channel, int times) {
        RangeRequest range = RangeRequest.newBuilder().setKey(KEY).build();
        for (int left = times; left > 0; left -= 100) {
            List<Call> calls = IntStream.range(0, Math.min(left, 100))
                    .mapToObj(each -> call(channel, traceparent(1), RANGE, range))
                    .toList();
            assertThat(calls).allMatch(call -> call.await() == Status.Code.OK);
        }
    }

    @Test
    void loadsNoClassForTracingWhileItIsOff() throws IOException, InterruptedException {
        Path classes = work.resolve("classes");
        try (ServerProcess server = ServerCommand.quorate(work)
                .javaOptions("-XX:TieredStopAtLevel=1 -Xlog:class+load:file=" + classes + "::filecount=0")
                .start()) {
            makeCalls(server);
            server.stop();
        }
        List<String> loaded = Files.readAllLines(classes);
        assertThat(loaded.stream().filter(line -> line.contains(".GatewayStream ")))
                .isNotEmpty();
        assertThat(loaded.stream().filter(line -> TRACING.matcher(line).find())).isEmpty();
    }

    /** The command line has only the common jar. */
    @Test
    void keepsTracingOutOfTheCommandLine() throws IOException {
        Path lib = TestPrograms.quorate().resolveSibling("../lib");
        for (String name :
                Files.readString(lib.resolve("class-path-ctl")).strip().split(" ")) {
            try (ZipFile jar = new ZipFile(lib.resolve(name).toFile())) {
                assertThat(jar.stream().map(ZipEntry::getName).filter(TRACING.asPredicate()))
                        .isEmpty();
            }
        }
    }
}
