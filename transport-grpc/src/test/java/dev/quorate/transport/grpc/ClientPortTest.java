/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.platform.StallDetector;
import dev.quorate.api.transport.ApiTransport;
import dev.quorate.api.transport.CallMonitoring;
import dev.quorate.api.transport.ListenerSettings;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Behaviour of the client port over real sockets, including the statuses of rejected calls. */
@ParameterizedClass
@EnumSource(FakeMember.Route.class)
class ClientPortTest {
    private final FakeMember.Route route;

    ClientPortTest(FakeMember.Route route) {
        this.route = route;
    }

    private static final String PUT = "etcdserverpb.KV/Put";
    private static final MethodDescriptor<byte[], byte[]> PUT_METHOD =
            FakeMember.method(PUT, MethodDescriptor.MethodType.UNARY);
    private static final ResponseHeader HEADER = new ResponseHeader(1, 2, 3, 4);
    private static final int MESSAGE_BYTES_MAX = FakeMember.REQUEST_BYTES_MAX + (512 << 10);

    private FakeMember member;

    @BeforeEach
    void start() throws IOException {
        member = new FakeMember(route);
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private static byte[] put(int valueBytes) {
        return dev.quorate.wire.etcdserverpb.PutRequest.newBuilder()
                .setKey(com.google.protobuf.ByteString.copyFromUtf8("k"))
                .setValue(com.google.protobuf.ByteString.copyFrom(new byte[valueBytes]))
                .build()
                .toByteArray();
    }

    @Test
    void servesGrpcAndHttpOnOnePort() throws Exception {
        member.answer("Kv.put", new PutResponse(HEADER, null));

        dev.quorate.wire.etcdserverpb.PutResponse answer =
                dev.quorate.wire.etcdserverpb.PutResponse.parseFrom(member.call(PUT, put(1)));
        String page = member.raw("GET /health HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");

        assertThat(answer.getHeader().getRevision()).isEqualTo(3);
        assertThat(page)
                .startsWith("HTTP/1.1 404 Not Found\r\n")
                .endsWith("\r\n\r\n404 page not found: there is no HTTP module on the class path\n");
    }

    @Test
    void detectsTheProtocolOfAFragmentedRequest() throws Exception {
        assertThat(member.raw("P", "RI", " /nothing HTTP/1.1\r\nHost: x\r\n\r\n"))
                .startsWith("HTTP/1.1 404");
        assertThat(member.raw("G", "ET /version", " HTTP/1.1\r\nHost: x\r\n\r\n"))
                .startsWith("HTTP/1.1 404");
    }

    @Test
    void passesRequestsToTheServices() {
        CompletableFuture<PutRequest> taken = new CompletableFuture<>();
        member.when("Kv.put", arguments -> {
            taken.complete((PutRequest) arguments[0]);
            return CompletableFuture.completedFuture(new PutResponse(HEADER, null));
        });

        member.call(PUT, put(3));

        assertThat(taken.join().key()).isEqualTo(Bytes.utf8("k"));
        assertThat(taken.join().value().length()).isEqualTo(3);
    }

    @Test
    void sendsTheCodeAndTextOfEveryError() {
        for (EtcdError error : EtcdError.values()) {
            member.when("Kv.put", arguments -> CompletableFuture.failedFuture(error.exception()));

            String code = error.code() == dev.quorate.api.error.StatusCode.CANCELED
                    ? "CANCELLED"
                    : error.code().name();
            assertThat(member.failure(PUT, put(1))).as(error.name()).isEqualTo(code + ": " + error.text());
        }
    }

    @Test
    void rejectsLargeMessagesLikeGrpcGo() {
        member.answer("Kv.put", new PutResponse(HEADER, null));
        int overhead = put(MESSAGE_BYTES_MAX).length - MESSAGE_BYTES_MAX;

        assertThat(member.failure(PUT, put(MESSAGE_BYTES_MAX - overhead))).isEqualTo("OK");
        assertThat(member.failure(PUT, put(MESSAGE_BYTES_MAX - overhead + 1)))
                .isEqualTo("RESOURCE_EXHAUSTED: grpc: received message larger than max (" + (MESSAGE_BYTES_MAX + 1)
                        + " vs. " + MESSAGE_BYTES_MAX + ")");
    }

    @Test
    void rejectsUnknownMethodsLikeGrpcGo() {
        assertThat(member.failure("etcdserverpb.KV/Nothing", new byte[0]))
                .isEqualTo("UNIMPLEMENTED: unknown method Nothing for service etcdserverpb.KV");
        assertThat(member.failure("some.Thing/Nothing", new byte[0]))
                .isEqualTo("UNIMPLEMENTED: unknown service some.Thing");
    }

    @Test
    void rejectsMalformedMessagesLikeGrpcGo() {
        byte[] cut = {10, 5, 1};
        String malformed = "proto: cannot parse invalid wire-format data";

        assertThat(member.failure(PUT, cut)).isEqualTo("INTERNAL: grpc: error unmarshalling request: " + malformed);
        assertThat(member.failure("etcdserverpb.Maintenance/Status", cut))
                .isEqualTo("INTERNAL: grpc: error unmarshalling request: " + malformed);
        assertThat(member.failure("etcdserverpb.KV/RangeStream", cut))
                .isEqualTo("INTERNAL: grpc: failed to unmarshal the received message: " + malformed);
    }

    @Test
    void rejectsMalformedMessagesAlikeIfCallsAreLogged() throws IOException {
        byte[] cut = {10, 5, 1};
        CallMonitoring logsEachCall = new CallMonitoring(Duration.ofNanos(-1), false, CallMonitoring.NONE.clock());
        ListenerSettings usual = new ListenerSettings(List.of("http://127.0.0.1:0"), 4096, 100, 1, 1L << 40, 1L << 40);
        ListenerSettings settings = new ListenerSettings(
                usual.clientUrls(),
                List.of(),
                usual.httpSettings(),
                null,
                false,
                4096,
                100,
                usual.keepAlive(),
                logsEachCall,
                false);

        try (FakeMember logging = new FakeMember(settings)) {
            for (String method : List.of("Range", "Put", "DeleteRange", "Txn")) {
                assertThat(logging.failure("etcdserverpb.KV/" + method, cut))
                        .as(method)
                        .startsWith("INTERNAL: grpc: error unmarshalling request: ");
            }
        }
    }

    @Test
    void reportsHealthOnlyForTheWholeServer() throws Exception {
        HealthCheckResponse answer = HealthCheckResponse.parseFrom(member.call(
                "grpc.health.v1.Health/Check",
                HealthCheckRequest.getDefaultInstance().toByteArray()));

        assertThat(answer.getStatus()).isEqualTo(HealthCheckResponse.ServingStatus.SERVING);
        assertThat(member.failure(
                        "grpc.health.v1.Health/Check",
                        HealthCheckRequest.newBuilder()
                                .setService("etcdserverpb.KV")
                                .build()
                                .toByteArray()))
                .isEqualTo("NOT_FOUND: unknown service");
    }

    @Test
    void reportsWhenTheMemberIsNotServing() {
        HealthGrpc.HealthBlockingStub health = HealthGrpc.newBlockingStub(member.channel());
        HealthCheckRequest request = HealthCheckRequest.getDefaultInstance();
        Iterator<HealthCheckResponse> changes = health.watch(request);
        assertThat(changes.next().getStatus()).isEqualTo(HealthCheckResponse.ServingStatus.SERVING);

        member.servingListeners.forEach(listener -> listener.accept(false));

        assertThat(changes.next().getStatus()).isEqualTo(HealthCheckResponse.ServingStatus.NOT_SERVING);
        assertThat(health.check(request).getStatus()).isEqualTo(HealthCheckResponse.ServingStatus.NOT_SERVING);
    }

    /** Clients continue a watch at another member after this status, but not after {@code CANCELLED}. */
    @Test
    void endsStreamsAsUnavailableWhenItStops() {
        Iterator<HealthCheckResponse> changes =
                HealthGrpc.newBlockingStub(member.channel()).watch(HealthCheckRequest.getDefaultInstance());
        changes.next();

        member.stopServer();

        assertThatThrownBy(changes::hasNext)
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        failure -> assertThat(failure.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE));
    }

    @Test
    void rejectsCallsThatRequireALeaderWhenThereIsNone() {
        member.answer("Kv.put", new PutResponse(HEADER, null));
        member.hasLeader = false;
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");

        assertThat(member.failure(PUT, put(1), headers)).isEqualTo("UNAVAILABLE: etcdserver: no leader");
        assertThat(member.failure(PUT, put(1))).isEqualTo("OK");
    }

    @Test
    void rejectsALongToken() {
        member.answer("Kv.put", new PutResponse(HEADER, null));
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "t".repeat(65_537));

        assertThat(member.failure(PUT, put(1), headers)).isEqualTo("UNAUTHENTICATED: etcdserver: invalid auth token");
    }

    @Test
    void sendsOtherResponsesAfterAnEncodingFailure() {
        member.answer("Kv.put", "not a put response");
        assertThat(member.failure(PUT, put(1))).startsWith("INTERNAL");

        member.when("Kv.put", arguments -> CompletableFuture.supplyAsync(() -> "no"));
        assertThat(member.failure(PUT, put(1))).startsWith("INTERNAL");

        member.answer("Kv.put", new PutResponse(HEADER, null));
        assertThat(member.failure(PUT, put(1))).isEqualTo("OK");
    }

    @Test
    void reportsErrorsToTheFaultHandlerAndContinues() {
        for (boolean onOtherThread : new boolean[] {false, true}) {
            StackOverflowError error = new StackOverflowError();
            CompletableFuture<Object> failed = CompletableFuture.failedFuture(error);
            member.when("Kv.put", arguments -> onOtherThread ? failed.thenApplyAsync(none -> none) : failed);
            Future<byte[]> unanswered =
                    ClientCalls.futureUnaryCall(member.channel().newCall(PUT_METHOD, CallOptions.DEFAULT), put(1));

            assertThat(member.awaitFault()).isSameAs(error);
            assertThat(unanswered.cancel(true)).isTrue();
            member.answer("Kv.put", new PutResponse(HEADER, null));
            assertThat(member.failure(PUT, put(1))).isEqualTo("OK");
        }
    }

    @Test
    void sendsLargeResponses() throws Exception {
        byte[] value = new byte[(5 << 20) + 3];
        new java.util.Random(1).nextBytes(value);
        member.answer("Kv.put", new PutResponse(HEADER, new KeyValue(Bytes.utf8("k"), 1, 1, 1, Bytes.wrap(value), 0)));

        assertThat(dev.quorate.wire.etcdserverpb.PutResponse.parseFrom(member.call(PUT, put(1)))
                        .getPrevKv()
                        .getValue()
                        .toByteArray())
                .isEqualTo(value);
    }

    @Test
    void registersItsEventLoopsForStallDetection() {
        assertThat(member.workers).containsKey("event_loop_1");
        for (Executor loop : member.workers.values()) {
            CompletableFuture.runAsync(() -> {}, loop).join();
        }
    }

    @Test
    void rejectsMessagesThatAreTooLargeAfterDecompression() {
        member.answer("Kv.put", new PutResponse(HEADER, null));

        assertThat(compressedPut(MESSAGE_BYTES_MAX / 2)).isEqualTo("OK null");
        assertThat(compressedPut(MESSAGE_BYTES_MAX + 1))
                .isEqualTo("RESOURCE_EXHAUSTED grpc: received message after decompression larger than max "
                        + MESSAGE_BYTES_MAX);
    }

    private String compressedPut(int valueBytes) {
        try {
            ClientCalls.blockingUnaryCall(
                    member.channel(), PUT_METHOD, CallOptions.DEFAULT.withCompression("gzip"), put(valueBytes));
            return "OK null";
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode() + " " + e.getStatus().getDescription();
        }
    }

    @Test
    void servesARequestBeforeTheClientHalfClosesTheCall() {
        member.answer("Kv.put", new PutResponse(HEADER, null));
        CompletableFuture<Status> closed = new CompletableFuture<>();
        // As a unary call, the client would keep the message until the half-close.
        ClientCall<byte[], byte[]> call = member.channel()
                .newCall(
                        FakeMember.method(PUT_METHOD.getFullMethodName(), MethodDescriptor.MethodType.CLIENT_STREAMING),
                        CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        closed.complete(status);
                    }
                },
                new Metadata());
        call.request(2);
        call.sendMessage(put(1));

        assertThat(closed.join().getCode()).isEqualTo(Status.Code.OK);
    }

    @Test
    void decodesLongTransactionsOffTheEventLoops() {
        for (int bytes : new int[] {10, 100_000}) {
            CompletableFuture<String> thread = new CompletableFuture<>();
            member.when("Kv.txn", arguments -> {
                thread.complete(Thread.currentThread().getName());
                return CompletableFuture.failedFuture(EtcdError.NO_SPACE.exception());
            });
            dev.quorate.wire.etcdserverpb.TxnRequest txn = dev.quorate.wire.etcdserverpb.TxnRequest.newBuilder()
                    .addSuccess(dev.quorate.wire.etcdserverpb.RequestOp.newBuilder()
                            .setRequestPut(dev.quorate.wire.etcdserverpb.PutRequest.newBuilder()
                                    .setValue(com.google.protobuf.ByteString.copyFrom(new byte[bytes]))))
                    .build();

            assertThat(member.failure("etcdserverpb.KV/Txn", txn.toByteArray())).startsWith("RESOURCE_EXHAUSTED");
            assertThat(thread.join()).startsWith(bytes == 10 ? "quorate-io" : "quorate-stream");
        }
    }

    @Test
    void treatsZeroLimitsAsDisabled() throws IOException {
        try (FakeMember other =
                new FakeMember(new ListenerSettings(List.of("http://127.0.0.1:0"), Integer.MAX_VALUE, 0, 0, 0, 0))) {
            other.answer("Kv.put", new PutResponse(HEADER, null));

            assertThat(other.failure(PUT, put(1))).isEqualTo("OK");
        }
    }

    @Test
    void cancelsAPendingLockWhenItsClientCancels() throws Exception {
        CompletableFuture<Object> waiting = new CompletableFuture<>();
        CompletableFuture<Void> reached = new CompletableFuture<>();
        member.when("Locks.lock", arguments -> {
            reached.complete(null);
            return waiting;
        });
        var call = member.channel()
                .newCall(
                        FakeMember.method("v3lockpb.Lock/Lock", io.grpc.MethodDescriptor.MethodType.UNARY),
                        io.grpc.CallOptions.DEFAULT);
        var answer = io.grpc.stub.ClientCalls.futureUnaryCall(call, new byte[0]);
        reached.join();

        answer.cancel(true);

        assertThatThrownBy(waiting::join).isInstanceOf(java.util.concurrent.CancellationException.class);
    }

    @Test
    void namesTheAddressThatIsInUse() throws IOException {
        int port = member.address().getPort();
        ListenerSettings settings =
                new ListenerSettings(List.of("http://127.0.0.1:" + port), 4096, 100, 1_000_000, 1L << 50, 1L << 40);

        try (ApiTransport.Running second = new GrpcApiTransport()
                .prepare(member.services(), settings, Metrics.NONE, member.faults::add, StallDetector.NONE)) {
            assertThatThrownBy(second::listen)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("127.0.0.1:" + port);
        }
    }
}
