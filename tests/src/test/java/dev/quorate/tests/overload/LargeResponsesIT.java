/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Rpc;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.wire.etcdserverpb.DeleteRangeRequest;
import dev.quorate.wire.etcdserverpb.PutRequest;
import dev.quorate.wire.etcdserverpb.PutResponse;
import dev.quorate.wire.etcdserverpb.RangeRequest;
import dev.quorate.wire.etcdserverpb.RangeResponse;
import dev.quorate.wire.etcdserverpb.RequestOp;
import dev.quorate.wire.etcdserverpb.TxnRequest;
import dev.quorate.wire.etcdserverpb.TxnResponse;
import dev.quorate.wire.mvccpb.KeyValue;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Responses that are larger than the heap of the member or proxy. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("alone") // its small heaps and large responses fill the CPU
@Tag("extended")
class LargeResponsesIT {
    private static final int HEAP_MIB = Integer.getInteger("quorate.heap", 80);
    private static final int KEYS = Integer.getInteger("quorate.keys", 90);
    private static final String SENT_BYTES = "etcd_network_client_grpc_sent_bytes_total";
    private static final int VALUE_BYTES = 1_000_000;
    private static final RangeRequest ALL =
            RangeRequest.newBuilder().setKey(text("k")).setRangeEnd(text("l")).build();

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    static Path work;

    private static ServerProcess member;
    private static ManagedChannel channel;

    @BeforeAll
    static void fill() throws Exception {
        member = ServerCommand.quorate(work.resolve("member"))
                .javaOptions("-Xmx" + HEAP_MIB + "m")
                .start();
        channel = Rpc.channel(member.endpoint());
        for (int i = 0; i < KEYS; i++) {
            PutRequest put =
                    PutRequest.newBuilder().setKey(key(i)).setValue(value(i)).build();
            call(channel, "Put", put, PutResponse.getDefaultInstance());
        }
    }

    @AfterAll
    static void stop() {
        channel.shutdownNow();
        member.close();
    }

    private static ServerProcess spawn(String name, int port, String... arguments) throws IOException {
        ProcessBuilder command = new ProcessBuilder(TestPrograms.quorate().toString());
        command.command().addAll(List.of(arguments));
        command.environment().merge("QUORATE_JAVA_OPTS", "-Xmx" + HEAP_MIB + "m", (old, heap) -> old + " " + heap);
        return ServerProcess.spawn(command, Files.createDirectories(work.resolve(name)), port);
    }

    private static ByteString text(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static ByteString key(int number) {
        return text("k" + (1000 + number));
    }

    private static ByteString value(int number) {
        byte[] value = new byte[VALUE_BYTES];
        new Random(number).nextBytes(value);
        return ByteString.copyFrom(value);
    }

    private static <A extends Message> ClientCall<Message, A> newCall(
            ManagedChannel target, String method, Message request, A response) {
        return target.newCall(
                MethodDescriptor.<Message, A>newBuilder()
                        .setType(MethodDescriptor.MethodType.UNARY)
                        .setFullMethodName("etcdserverpb.KV/" + method)
                        .setRequestMarshaller(ProtoUtils.marshaller(request))
                        .setResponseMarshaller(ProtoUtils.marshaller(response))
                        .build(),
                CallOptions.DEFAULT.withDeadlineAfter(4, TimeUnit.MINUTES));
    }

    private static <A extends Message> A call(ManagedChannel target, String method, Message request, A response) {
        return ClientCalls.blockingUnaryCall(newCall(target, method, request, response), request);
    }

    private static RangeResponse range(ManagedChannel target, RangeRequest request) {
        return call(target, "Range", request, RangeResponse.getDefaultInstance());
    }

    private static void assertAllKeys(List<KeyValue> kvs) {
        assertThat(kvs.size()).isEqualTo(KEYS);
        for (int i = 0; i < KEYS; i++) {
            assertThat(kvs.get(i).getKey()).isEqualTo(key(i));
            assertThat(kvs.get(i).getValue().equals(value(i))).as("value %d", i).isTrue();
        }
    }

    private static HttpResponse<InputStream> http(HttpRequest.Builder request, String path)
            throws IOException, InterruptedException {
        return HTTP.send(
                request.uri(URI.create("http://127.0.0.1:" + member.port() + path))
                        .build(),
                HttpResponse.BodyHandlers.ofInputStream());
    }

    private static double responsesMetric(String name) {
        return metric("quorate_memory_" + name + "{share=\"responses\"}");
    }

    private static double metric(String series) {
        try (InputStream page = http(HttpRequest.newBuilder(), "/metrics").body()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(series))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                    .findFirst()
                    .orElseThrow();
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void awaitUnusedShare() {
        Conditions.await("no memory for responses is in use", () -> responsesMetric("used_bytes") == 0);
    }

    @Test
    void rangeIsCompleteWhileOtherClientsDoNotRead() throws Exception {
        ManagedChannel idle = Rpc.channel(member.endpoint());
        CompletableFuture<Status> firstFailure = new CompletableFuture<>();
        List<ClientCall<?, ?>> unreadCalls = new ArrayList<>();
        try {
            RangeRequest few = ALL.toBuilder().setLimit(3).build(); // more than the window of the client
            for (int i = 0; i < 50; i++) {
                RangeRequest request = i < 3 ? ALL : few;
                ClientCall<Message, RangeResponse> unread =
                        newCall(idle, "Range", request, RangeResponse.getDefaultInstance());
                unread.start(
                        new ClientCall.Listener<>() {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                if (!status.isOk()) {
                                    firstFailure.complete(status);
                                }
                            }
                        },
                        new Metadata());
                unread.sendMessage(request);
                unread.halfClose();
                unreadCalls.add(unread);
            }
            double halfOfShare = responsesMetric("limit_bytes") / 2;
            Conditions.await("the share is needed", () -> responsesMetric("used_bytes") > halfOfShare);
            assertAllKeys(range(channel, ALL).getKvsList());
            Conditions.await("unread calls have ended", () -> responsesMetric("used_bytes") <= halfOfShare);
            unreadCalls.forEach(unread -> unread.request(1));
            assertThat(firstFailure.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        } finally {
            idle.shutdownNow();
        }
        awaitUnusedShare();
    }

    @Test
    void gatewaySendsParallelRanges() throws Exception {
        List<InputStream> bodies = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            HttpRequest.Builder post = HttpRequest.newBuilder()
                    .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"aw==\",\"range_end\":\"bA==\"}"));
            bodies.add(http(post, "/v3/kv/range").body());
        }
        for (InputStream body : bodies) {
            while (body.read() != '[') {
                assertThat(member.handle().isAlive()).isTrue();
            }
        }
        Base64.Encoder base64 = Base64.getEncoder();
        for (int i = 0; i < KEYS; i++) {
            byte[] expected = ("{\"key\":\"" + base64.encodeToString(key(i).toByteArray())
                            + "\",\"create_revision\":\"" + (i + 2) + "\",\"mod_revision\":\"" + (i + 2)
                            + "\",\"version\":\"1\",\"value\":\""
                            + base64.encodeToString(value(i).toByteArray())
                            + (i + 1 < KEYS ? "\"}," : "\"}],\"count\":\"" + KEYS + "\"}"))
                    .getBytes(StandardCharsets.US_ASCII);
            for (InputStream body : bodies) {
                assertThat(Arrays.mismatch(body.readNBytes(expected.length), expected))
                        .isEqualTo(-1);
            }
        }
        for (InputStream body : bodies) {
            assertThat(body.read()).isEqualTo(-1);
        }
        awaitUnusedShare();
    }

    @Test
    void transactionThatWritesReturnsALargeRange() throws Exception {
        TxnRequest request = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(text("a"))))
                .addSuccess(RequestOp.newBuilder().setRequestRange(ALL))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(text("b"))))
                .build();

        double sentBefore = metric(SENT_BYTES);
        TxnResponse response = call(channel, "Txn", request, TxnResponse.getDefaultInstance());

        assertAllKeys(response.getResponses(1).getResponseRange().getKvsList());
        Conditions.await(
                "the response is counted", () -> metric(SENT_BYTES) - sentBefore == response.getSerializedSize());
        awaitUnusedShare();
    }

    @Test
    void transactionWithTooManyPreviousValuesIsNotApplied() {
        TxnRequest.Builder request = TxnRequest.newBuilder();
        for (int i = 0; i < 80; i++) {
            request.addSuccessBuilder().getRequestPutBuilder().setKey(key(i)).setPrevKv(true);
        }

        assertThatThrownBy(() -> call(channel, "Txn", request.build(), TxnResponse.getDefaultInstance()))
                .hasMessageContaining("etcdserver: too many requests");
        assertThat(range(channel, ALL.toBuilder().setLimit(1).build()).getKvs(0).getVersion())
                .isEqualTo(1);
    }

    @Test
    void proxyRefusesARangeBeyondItsShare() throws Exception {
        int port = Ports.next();
        try (ServerProcess proxy = spawn(
                "proxy",
                port,
                "grpc-proxy",
                "start",
                "--endpoints=" + member.endpoint(),
                "--listen-addr=127.0.0.1:" + port,
                "--advertise-client-url=127.0.0.1:" + port)) {
            proxy.awaitLine("started gRPC proxy");
            ManagedChannel proxied = Rpc.channel(proxy.endpoint());
            try {
                assertThatThrownBy(() -> range(proxied, ALL)).hasMessageContaining("etcdserver: too many requests");
                assertThat(range(proxied, ALL.toBuilder().setLimit(2).build()).getKvsCount())
                        .isEqualTo(2);
            } finally {
                proxied.shutdownNow();
            }
        }
        awaitUnusedShare();
    }
}
