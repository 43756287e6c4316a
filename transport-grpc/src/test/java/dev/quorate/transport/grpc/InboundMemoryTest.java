/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.RequestMemory;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.api.waiting.Conditions;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Memory of requests on the client port. Each test ends with empty shares. */
@Timeout(60)
class InboundMemoryTest {
    private static final String PUT = "etcdserverpb.KV/Put";
    private static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";
    private static final String SERVED = "etcdserver: key not found";
    private static final String NO_ROOM = "etcdserver: too many requests";
    private static final int END_HEADERS = 4;
    private static final int LARGE = 1_000_000;

    private final MemoryBudget memory = new MemoryBudget(100 << 20);
    private final MemoryShare requests = memory.share(MemoryBudget.Use.REQUESTS);
    private final MemoryShare connections = memory.share(MemoryBudget.Use.CONNECTIONS);
    private final FakeMember member =
            new FakeMember(new ListenerSettings(List.of("http://127.0.0.1:0"), 3 << 19, 0, 0, 0, 0), memory);
    private final CompletableFuture<Object> disk = new CompletableFuture<>();
    private final AtomicInteger puts = new AtomicInteger();
    private final List<Socket> sockets = new ArrayList<>();

    InboundMemoryTest() throws IOException {
        member.when("Kv.put", arguments -> {
            puts.incrementAndGet();
            return disk.copy();
        });
    }

    @AfterEach
    @Timeout(60)
    void returnsAllMemory() throws IOException {
        try (member) {
            for (Socket socket : sockets) {
                socket.close();
            }
            member.channel().shutdownNow();
            await(() -> requests.usedBytes() == 0 && connections.usedBytes() == 0);
            assertThat(member.faults).isEmpty();
        }
    }

    @Test
    void letsLargeRequestsWaitForRoom() throws Exception {
        List<Future<byte[]>> calls = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            calls.add(put(LARGE, CallOptions.DEFAULT));
        }
        await(() -> puts.get() == 3 && requests.usedBytes() > 3 * LARGE + 27 * 65_535);
        calls.add(put(10, CallOptions.DEFAULT));
        await(() -> puts.get() == 4);

        answer();

        for (Future<byte[]> call : calls) {
            assertThat(outcome(call)).isEqualTo(SERVED);
        }
        await(() -> requests.usedBytes() == 0);
    }

    @Test
    void returnsTheMemoryOfCallsThatAreCancelledOrExpire() throws Exception {
        List<Future<byte[]>> calls = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            calls.add(put(LARGE, CallOptions.DEFAULT));
        }
        await(() -> puts.get() == 3);
        assertThat(outcome(put(LARGE, CallOptions.DEFAULT.withDeadlineAfter(100, TimeUnit.MILLISECONDS))))
                .isNotEqualTo(NO_ROOM);

        calls.forEach(call -> call.cancel(true));

        await(() -> requests.usedBytes() == 0);
    }

    @Test
    void countsCompressedRequestsWithTheirFullSize() throws Exception {
        CallOptions gzip = CallOptions.DEFAULT.withCompression("gzip");
        for (int i = 0; i < 3; i++) {
            var _ = put(LARGE, gzip);
        }
        await(() -> puts.get() == 3);

        assertThat(outcome(put(LARGE, gzip))).isEqualTo(NO_ROOM);
        assertThat(puts).hasValue(3);
    }

    @Test
    @Tag("slow")
    void servesOthersWhileClientsLeaveTheirRequestsUnfinished() throws Exception {
        answer();
        Socket stuck = connect();
        for (int stream = 1; stream < 400; stream += 2) {
            send(stuck, Http2FrameTypes.HEADERS, END_HEADERS, stream, headers(PUT));
            send(
                    stuck,
                    Http2FrameTypes.DATA,
                    0,
                    stream,
                    ByteBuffer.allocate(99).putInt(1, LARGE).array());
        }
        awaitRefusal(stuck);
        awaitAllRead(stuck);

        assertThat(requests.usedBytes()).isLessThan(requests.limitBytes());
        assertThat(outcome(put(10, CallOptions.DEFAULT))).isEqualTo(SERVED);
        assertThat(outcome(put(LARGE, CallOptions.DEFAULT))).isEqualTo(SERVED);
    }

    @Test
    @Tag("slow")
    void doesNotBlameClientsForTheTimeInWhichTheirEventLoopIsBusy() throws Exception {
        CompletableFuture<Long> displacedBytes = new CompletableFuture<>();
        member.when("Kv.put", arguments -> {
            long before = requests.usedBytes();
            new CompletableFuture<>()
                    .completeOnTimeout(before, 3, TimeUnit.SECONDS)
                    .join();
            displacedBytes.complete(before - requests.usedBytes());
            return disk.copy();
        });
        Socket socket = connect();
        for (int stream = 1; stream <= 7; stream += 2) {
            send(socket, Http2FrameTypes.HEADERS, END_HEADERS, stream, headers(PUT));
            send(
                    socket,
                    Http2FrameTypes.DATA,
                    0,
                    stream,
                    ByteBuffer.allocate(99).putInt(1, LARGE).array());
        }
        await(() -> requests.usedBytes() > 3 * LARGE);

        send(socket, Http2FrameTypes.HEADERS, END_HEADERS, 9, headers(PUT));
        send(socket, Http2FrameTypes.DATA, 0, 9, new byte[] {0, 0, 0, 0, 3, 10, 1, 'k'});

        assertThat(displacedBytes.get()).isZero();
        awaitRefusal(socket); // now the time is the client's own
    }

    @Test
    void displacesCallsThatSendNoRequest() throws Exception {
        answer();
        Socket stuck = connect();
        for (int stream = 1; stream < 5000; stream += 2) {
            send(stuck, Http2FrameTypes.HEADERS, END_HEADERS, stream, headers(PUT));
        }
        awaitRefusal(stuck);
        awaitAllRead(stuck);

        assertThat(outcome(put(30_000, CallOptions.DEFAULT))).isEqualTo(SERVED);
    }

    @Test
    void leavesRoomForOthersWhenOneConnectionOpensStreamsWithoutEnd() throws Exception {
        connections.take(connections.limitBytes() / 8 * 7 - 100_000);
        Socket greedy = connect();
        for (int stream = 1; stream < 200; stream += 2) {
            send(greedy, Http2FrameTypes.HEADERS, END_HEADERS, stream, headers(KEEP_ALIVE));
        }
        awaitRefusal(greedy);
        answer();

        assertThat(outcome(put(10, CallOptions.DEFAULT))).isEqualTo(SERVED);
        connections.release(connections.limitBytes() / 8 * 7 - 100_000);
    }

    @Test
    void countsMessagesUntilTheHandlerOfTheirStreamGetsThem() throws Exception {
        CompletableFuture<Object> renewal = new CompletableFuture<>();
        member.when("Leases.keepAlive", arguments -> renewal);
        Socket socket = connect();
        send(socket, Http2FrameTypes.HEADERS, END_HEADERS, 1, headers(KEEP_ALIVE));
        for (int frame = 0; frame < 3; frame++) {
            send(socket, Http2FrameTypes.DATA, 0, 1, new byte[15_000]); // 3,000 empty messages
        }
        await(() -> requests.usedBytes() == 45_000 - 2048); // the rest counts with the stream

        send(socket, Http2FrameTypes.RST_STREAM, 0, 1, new byte[] {0, 0, 0, 8});

        await(() -> requests.usedBytes() == 0);
    }

    @Test
    void deliversShortMessagesOfAStreamWhileTheShareForRequestsIsFull() throws Exception {
        AtomicInteger renewals = new AtomicInteger();
        member.when("Leases.keepAlive", arguments -> {
            renewals.incrementAndGet();
            return CompletableFuture.completedFuture(new LeaseKeepAliveResponse(new ResponseHeader(1, 1, 1, 1), 0, 0));
        });
        Socket socket = connect();
        send(socket, Http2FrameTypes.HEADERS, END_HEADERS, 1, headers(KEEP_ALIVE));
        send(socket, Http2FrameTypes.DATA, 0, 1, new byte[5]);
        await(() -> renewals.get() == 1 && requests.usedBytes() == 0);

        requests.take(requests.limitBytes());
        try {
            send(socket, Http2FrameTypes.DATA, 0, 1, new byte[5]);
            await(() -> renewals.get() == 2 || requests.refusals() > 0);
            assertThat(renewals).hasValue(2);
        } finally {
            requests.release(requests.limitBytes());
        }
    }

    @Test
    void servesAShortRequestThatFollowsItsHeadersWhileTheShareIsNearlyFull() throws Exception {
        long others = requests.limitBytes() - 100_000;
        Socket socket = connect();
        awaitAllRead(socket);
        requests.take(others);
        try {
            send(socket, Http2FrameTypes.HEADERS, END_HEADERS, 1, headers(PUT));
            awaitAllRead(socket);
            send(socket, Http2FrameTypes.DATA, 0, 1, new byte[] {0, 0, 0, 0, 3, 10, 1, 'k'});
            awaitAllRead(socket);
            assertThat(puts).hasValue(1);
        } finally {
            requests.release(others);
        }
    }

    @Test
    void countsAnUnfinishedHeaderBlockAndClosesItsConnectionWhenItHasNoRoom() throws Exception {
        Socket first = connect();
        send(first, Http2FrameTypes.HEADERS, 0, 1, headers(PUT));
        for (int frame = 0; frame < 40; frame++) {
            send(first, Http2FrameTypes.CONTINUATION, 0, 1, new byte[16_000]);
        }
        await(() -> requests.usedBytes() >= 640_000);

        requests.take(requests.limitBytes());
        Socket second = connect();
        try {
            send(second, Http2FrameTypes.HEADERS, 0, 1, new byte[1000]);
            var _ = second.getInputStream().readAllBytes();
        } finally {
            requests.release(requests.limitBytes());
        }
    }

    @Test
    void keepsAConnectionWhosePrefaceArrivesAloneWhileTheShareForRequestsIsFull() {
        requests.take(requests.limitBytes());
        EmbeddedChannel channel = new EmbeddedChannel(new WholeFrames(new RequestMemory(requests)));

        channel.writeInbound(Http2CodecUtil.connectionPrefaceBuf());

        requests.release(requests.limitBytes());
        assertThat(channel.isOpen()).isTrue();
        channel.finishAndReleaseAll();
    }

    private void answer() {
        disk.completeExceptionally(EtcdError.KEY_NOT_FOUND.exception());
    }

    private Future<byte[]> put(int valueBytes, CallOptions options) {
        ProtoWriter request = new ProtoWriter();
        request.bytes(1, Bytes.wrap(new byte[1]));
        request.bytes(2, Bytes.wrap(new byte[valueBytes]));
        return ClientCalls.futureUnaryCall(
                member.channel().newCall(FakeMember.method(PUT, MethodType.UNARY), options),
                request.toBytes().toArray());
    }

    private static String outcome(Future<byte[]> call) throws InterruptedException {
        try {
            call.get();
            return "OK";
        } catch (ExecutionException e) {
            return String.valueOf(Status.fromThrowable(e).getDescription());
        }
    }

    private static void await(BooleanSupplier condition) {
        Conditions.await("the state of the calls", condition::getAsBoolean);
    }

    private Socket connect() throws IOException {
        Socket socket =
                new Socket(member.address().getAddress(), member.address().getPort());
        sockets.add(socket);
        socket.setSoTimeout(30_000);
        socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        send(socket, Http2FrameTypes.SETTINGS, 0, 0, new byte[0]);
        return socket;
    }

    private static byte[] headers(String method) throws Http2Exception {
        ByteBuf block = Unpooled.buffer();
        try (DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder((name, value) -> true)) {
            DefaultHttp2Headers headers = new DefaultHttp2Headers();
            headers.method("POST").scheme("http").authority("localhost").path("/" + method);
            encoder.encodeHeaders(
                    1, headers.add("content-type", "application/grpc").add("te", "trailers"), block);
        }
        return ByteBufUtil.getBytes(block);
    }

    private static void send(Socket socket, int type, int flags, int stream, byte[] payload) throws IOException {
        ByteBuffer frame = ByteBuffer.allocate(9 + payload.length);
        frame.putInt(payload.length << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload);
        socket.getOutputStream().write(frame.array());
    }

    /** Waits until the server has read all frames. Until then, they can displace the requests of others. */
    private static void awaitAllRead(Socket socket) throws IOException {
        send(socket, Http2FrameTypes.PING, 0, 0, new byte[8]);
        DataInputStream in = new DataInputStream(socket.getInputStream());
        int lengthAndType;
        do {
            lengthAndType = in.readInt();
            in.skipNBytes(5 + (lengthAndType >>> 8));
        } while ((lengthAndType & 0xFF) != Http2FrameTypes.PING);
    }

    /** Reads frames up to the first header block that has the text of a refusal, which is too short for Huffman. */
    private static void awaitRefusal(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        String payload = "";
        while (!payload.contains(NO_ROOM)) {
            int length = in.readInt() >>> 8;
            payload = new String(in.readNBytes(5 + length), StandardCharsets.ISO_8859_1);
        }
    }
}
