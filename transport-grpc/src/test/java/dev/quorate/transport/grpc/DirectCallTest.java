/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.transport.grpc.FakeMember.Route;
import dev.quorate.transport.grpc.FrameClient.Frame;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Frames, flow control, deadlines and cancellation of direct calls. */
@Timeout(60)
class DirectCallTest {
    private static final String PUT = "etcdserverpb.KV/Put";
    private static final ResponseHeader HEADER = new ResponseHeader(1, 2, 3, 4);

    private final MemoryBudget memory = new MemoryBudget(1 << 30);
    private final FakeMember member =
            new FakeMember(new ListenerSettings(List.of("http://127.0.0.1:0"), 1 << 20, 0, 0, 0, 0), memory);
    private final FrameClient client = new FrameClient(member.address());
    private final BlockingQueue<CompletableFuture<Object>> unanswered = new LinkedBlockingQueue<>();

    DirectCallTest() throws IOException {
        member.when("Kv.put", arguments -> {
            CompletableFuture<Object> answer = new CompletableFuture<>();
            unanswered.add(answer);
            return answer;
        });
    }

    @AfterEach
    void returnsAllMemory() throws IOException {
        try (member) {
            client.close();
            Conditions.await(
                    "free memory",
                    () -> memory.share(MemoryBudget.Use.REQUESTS).usedBytes() == 0
                            && memory.share(MemoryBudget.Use.RESPONSES).usedBytes() == 0);
            assertThat(member.faults).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void theOtherTestsReachBothRoutes(Route route) throws IOException {
        try (FakeMember routed = new FakeMember(route)) {
            CompletableFuture<String> stack = new CompletableFuture<>();
            routed.when("Kv.put", arguments -> {
                stack.complete(Arrays.toString(new Throwable().getStackTrace()));
                return CompletableFuture.completedFuture(new PutResponse(HEADER, null));
            });
            routed.call(PUT, new byte[0]);
            assertThat(stack.join().contains("io.grpc.internal.")).isEqualTo(route == Route.GRPC);
        }
    }

    @ParameterizedTest
    @EnumSource
    void resetsACallAtItsDeadline(Route route) throws Exception {
        client.call(1, headers(route).add("grpc-timeout", "1H"));
        client.call(3, headers(route).add("grpc-timeout", "50m"));

        Frame reset = client.next(Http2FrameTypes.RST_STREAM);

        assertThat(reset.stream()).isEqualTo(3);
        assertThat((long) reset.payload().getInt()).isEqualTo(Http2Error.CANCEL.code());
        assertThat(unanswered.take()).isNotDone();
        Conditions.await("the end of the work", () -> unanswered.stream().allMatch(CompletableFuture::isCancelled));
    }

    @ParameterizedTest
    @EnumSource
    void countsTheDeadlineFromTheHeaders(Route route) throws Exception {
        client.open(1, headers(route).add("grpc-timeout", "50m"));

        assertThat(client.next(Http2FrameTypes.RST_STREAM).stream()).isEqualTo(1);

        client.write(Http2FrameTypes.DATA, Http2Flags.END_STREAM, 1, FrameClient.framed());
        client.write(Http2FrameTypes.PING, 0, 0, new byte[8]);
        client.next(Http2FrameTypes.PING);
        assertThat(unanswered).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void cancelsTheWorkOfACallThatIsResetOrLosesItsConnection(Route route) throws Exception {
        client.call(1, headers(route));
        client.call(3, headers(route));
        client.cancel(1);
        client.flush();
        Conditions.await("the reset", unanswered.take()::isCancelled);
        CompletableFuture<Object> second = unanswered.take();
        assertThat(second).isNotDone();

        client.close();

        Conditions.await("the end of the connection", second::isCancelled);
    }

    @ParameterizedTest
    @CsvSource({"0, true", "1, false", "-1, false"})
    void servesARequestOfSeveralFramesDirectlyIfItEndsWithItsStream(int surplus, boolean direct) throws Exception {
        byte[] value = new byte[40_000];
        new Random(1).nextBytes(value);
        CompletableFuture<Boolean> inGrpc = new CompletableFuture<>();
        member.when("Kv.put", arguments -> {
            assertThat(((PutRequest) arguments[0]).value()).isEqualTo(Bytes.wrap(value));
            inGrpc.complete(Arrays.toString(new Throwable().getStackTrace()).contains("io.grpc.internal."));
            return CompletableFuture.completedFuture(new PutResponse(HEADER, null));
        });
        byte[] message =
                FrameClient.framed(new ProtoWriter().bytes(2, Bytes.wrap(value)).toArray());
        byte[] sent = Arrays.copyOf(message, message.length + surplus);

        client.open(1, headers(Route.DIRECT));
        for (int from = 0; from < sent.length; from += 16_000) {
            int to = Math.min(sent.length, from + 16_000);
            int flags = to == sent.length ? Http2Flags.END_STREAM : 0;
            client.write(Http2FrameTypes.DATA, flags, 1, Arrays.copyOfRange(sent, from, to));
        }
        Frame answer = client.read();
        while (answer.stream() != 1 || answer.type() == Http2FrameTypes.WINDOW_UPDATE) {
            answer = client.read();
        }

        assertThat(inGrpc.getNow(null)).isEqualTo(surplus < 0 ? null : !direct);
    }

    @Test
    void returnsWindowToARequestWhosePaddingNeedsIt() throws Exception {
        byte[] message = FrameClient.framed(new byte[65_000]);
        client.open(1, headers(Route.DIRECT));
        for (int from = 0; from < 56_000; from += 8000) {
            byte[] padded = new byte[1 + 8000 + 255];
            padded[0] = (byte) 255;
            System.arraycopy(message, from, padded, 1, 8000);
            client.write(Http2FrameTypes.DATA, Http2Flags.PADDED, 1, padded);
        }

        Frame update = client.next(Http2FrameTypes.WINDOW_UPDATE);
        while (update.stream() != 1) {
            update = client.next(Http2FrameTypes.WINDOW_UPDATE);
        }
        assertThat(update.payload().getInt()).isGreaterThanOrEqualTo(16_000);
    }

    private static Http2Headers headers(Route route) {
        Http2Headers headers = FrameClient.headers(PUT);
        return route == Route.GRPC ? headers.add("host", "localhost") : headers;
    }

    /** Calls of all sizes and of both routes share a connection whose client changes its settings and reads slowly. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    @Tag("slow")
    void everyCallGetsItsOwnResponseWithinTheWindowsOfTheClient(int seed) throws Exception {
        member.when("Kv.put", arguments -> {
            PutRequest put = (PutRequest) arguments[0];
            int size = (int) put.lease();
            CompletableFuture<Object> answer = size % 10 == 9
                    ? CompletableFuture.failedFuture(EtcdError.KEY_NOT_FOUND.exception())
                    : CompletableFuture.completedFuture(
                            new PutResponse(HEADER, new KeyValue(put.key(), 1, 1, 1, Bytes.wrap(new byte[size]), 0)));
            return size % 2 == 0 ? answer : answer.whenCompleteAsync((response, failure) -> {});
        });
        Random random = new Random(TestSeed.VALUE + seed);
        StrictClient strict = new StrictClient();
        for (int stream = 1; stream < 1200; stream += 2) {
            int[] sizes = {100, 100, 2000, 2000, 17_000, 100_000};
            strict.start(stream, random.nextInt(sizes[random.nextInt(sizes.length)]), random);
            if (random.nextInt(40) == 0) {
                strict.changeSettings(
                        random.nextInt(3) * 2048, 50 + random.nextInt(random.nextBoolean() ? 500 : 70_000));
            }
            for (int open = random.nextInt(12); strict.calls.size() > open; ) {
                strict.read();
            }
        }
        while (!strict.calls.isEmpty()) {
            strict.read();
        }
    }

    @ParameterizedTest
    @EnumSource
    void aSmallResponseOvertakesALargeOne(Route route) throws Exception {
        writeSettings(0, 1 << 30);
        client.write(
                Http2FrameTypes.WINDOW_UPDATE,
                0,
                0,
                ByteBuffer.allocate(4).putInt(1 << 30).array());
        KeyValue large = new KeyValue(Bytes.EMPTY, 1, 1, 1, Bytes.wrap(new byte[4 << 20]), 0);
        CompletableFuture<Void> reading = new CompletableFuture<>();
        CompletableFuture<Void> smallSent = new CompletableFuture<>();
        member.when("Kv.put", arguments -> {
            boolean first = reading.complete(null);
            smallSent.join(); // the small request is in the socket before the event loop begins to write
            return CompletableFuture.completedFuture(new PutResponse(HEADER, first ? large : null));
        });
        try {
            client.call(1, headers(route));
            client.flush();
            reading.get();
            client.call(3, headers(route));
            client.flush();
        } finally {
            smallSent.complete(null);
        }

        int bytesAhead = 0;
        Frame frame = client.next(Http2FrameTypes.DATA);
        while (frame.stream() != 3) {
            bytesAhead += frame.payload().remaining();
            frame = client.next(Http2FrameTypes.DATA);
        }

        assertThat(bytesAhead).isLessThan(768 << 10);
    }

    /** A header block may announce no table that is larger than the last of the settings. */
    @ParameterizedTest
    @CsvSource({"2048, 0", "1000, 500", "0, 4096", "0, 0"})
    void followsTwoSizesOfTheHeaderTableWithoutHeadersBetweenThem(int first, int second) throws Exception {
        member.when("Kv.put", arguments -> CompletableFuture.failedFuture(EtcdError.KEY_NOT_FOUND.exception()));
        StrictClient strict = new StrictClient();
        for (int stream = 1; stream < 9; stream += 2) {
            if (stream % 4 == 1) {
                strict.changeSettings(first, 1000);
                strict.changeSettings(second, 1000);
            }
            strict.start(stream, 9, new Random(1));
            while (!strict.calls.isEmpty()) {
                strict.read();
            }
        }
    }

    @Test
    void followsTheSizeOfTheHeaderTableInTrailersThatTheSameSettingsRelease() throws Exception {
        DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
        writeSettings(4096, 0);
        client.call(1, headers(Route.DIRECT));
        client.flush();
        unanswered.take().complete(new PutResponse(HEADER, null));
        assertThat(nextHeaders(decoder).status()).hasToString("200");

        writeSettings(1000, 0);
        writeSettings(500, 1000);
        decoder.maxHeaderTableSize(500);

        assertThat(nextHeaders(decoder).get("grpc-status")).hasToString("0");
    }

    private Http2Headers nextHeaders(DefaultHttp2HeadersDecoder decoder) throws IOException, Http2Exception {
        Frame frame = client.next(Http2FrameTypes.HEADERS);
        return decoder.decodeHeaders(frame.stream(), Unpooled.wrappedBuffer(frame.payload()));
    }

    private void writeSettings(int tableBytes, int windowBytes) throws IOException {
        ByteBuffer settings = ByteBuffer.allocate(12);
        settings.putChar(Http2CodecUtil.SETTINGS_HEADER_TABLE_SIZE).putInt(tableBytes);
        settings.putChar(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE).putInt(windowBytes);
        client.write(Http2FrameTypes.SETTINGS, 0, 0, settings.array());
    }

    private static final class Call {
        final ByteArrayOutputStream data = new ByteArrayOutputStream();
        int size;
        int window;
    }

    /** Checks each frame. It widens a window only when that is used up. */
    private final class StrictClient {
        final Map<Integer, Call> calls = new HashMap<>();
        private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder();
        private final Queue<int[]> unconfirmed = new ArrayDeque<>();
        private int window = Http2CodecUtil.DEFAULT_WINDOW_SIZE;
        private int initialWindow = Http2CodecUtil.DEFAULT_WINDOW_SIZE;

        StrictClient() {
            unconfirmed.add(new int[] {Http2CodecUtil.DEFAULT_HEADER_TABLE_SIZE, initialWindow});
        }

        void start(int stream, int size, Random random) throws IOException, Http2Exception {
            Call call = new Call();
            call.size = size;
            call.window = initialWindow;
            calls.put(stream, call);
            byte[] request = FrameClient.framed(dev.quorate.wire.etcdserverpb.PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key " + stream))
                    .setLease(size)
                    .build()
                    .toByteArray());
            client.open(stream, FrameClient.headers(PUT));
            int first = random.nextInt(5) == 0 ? random.nextInt(request.length + 1) : 0;
            if (first > 0) {
                client.write(Http2FrameTypes.DATA, 0, stream, Arrays.copyOf(request, first));
            } else if (random.nextBoolean()) {
                client.flush();
            }
            client.write(
                    Http2FrameTypes.DATA,
                    Http2Flags.END_STREAM,
                    stream,
                    Arrays.copyOfRange(request, first, request.length));
        }

        void changeSettings(int tableBytes, int windowBytes) throws IOException, Http2Exception {
            unconfirmed.add(new int[] {tableBytes, windowBytes});
            writeSettings(tableBytes, windowBytes);
            while (!unconfirmed.isEmpty()) {
                read();
            }
        }

        void read() throws IOException, Http2Exception {
            Frame frame = client.read();
            assertThat(frame.type()).isNotEqualTo(Http2FrameTypes.GO_AWAY);
            if (frame.type() == Http2FrameTypes.SETTINGS && frame.flags() == Http2Flags.ACK) {
                int[] settings = unconfirmed.remove();
                decoder.maxHeaderTableSize(settings[0]);
                for (Map.Entry<Integer, Call> call : calls.entrySet()) {
                    call.getValue().window =
                            widened(call.getKey(), call.getValue().window + settings[1] - initialWindow);
                }
                initialWindow = settings[1];
            } else if (frame.type() == Http2FrameTypes.DATA) {
                Call call = Objects.requireNonNull(calls.get(frame.stream()));
                int length = frame.payload().remaining();
                assertThat(length).isLessThanOrEqualTo(Math.min(16_384, Math.min(window, call.window)));
                call.data.write(frame.payload().array());
                window = widened(0, window - length);
                call.window = widened(frame.stream(), call.window - length);
            } else if (frame.type() == Http2FrameTypes.HEADERS) {
                Http2Headers headers = decoder.decodeHeaders(frame.stream(), Unpooled.wrappedBuffer(frame.payload()));
                if ((frame.flags() & Http2Flags.END_STREAM) != 0) {
                    check(frame.stream(), Objects.requireNonNull(calls.remove(frame.stream())), headers);
                } else {
                    assertThat(headers.status()).hasToString("200");
                    assertThat(headers.get("content-type")).hasToString("application/grpc");
                }
            }
        }

        private int widened(int stream, int left) throws IOException {
            if (left > 0) {
                return left;
            }
            client.write(
                    Http2FrameTypes.WINDOW_UPDATE,
                    0,
                    stream,
                    ByteBuffer.allocate(4).putInt(20_000 - left).array());
            return 20_000;
        }

        private void check(int stream, Call call, Http2Headers trailers) throws IOException {
            byte[] data = call.data.toByteArray();
            if (call.size % 10 == 9) {
                assertThat(data).isEmpty();
                assertThat(trailers.status()).hasToString("200");
                assertThat(trailers.get("grpc-status")).hasToString("3");
                assertThat(trailers.get("grpc-message")).hasToString(EtcdError.KEY_NOT_FOUND.text());
                return;
            }
            assertThat(trailers.get("grpc-status")).hasToString("0");
            byte[] message = Arrays.copyOfRange(data, 5, data.length);
            assertThat(data).isEqualTo(FrameClient.framed(message));
            var previous =
                    dev.quorate.wire.etcdserverpb.PutResponse.parseFrom(message).getPrevKv();
            assertThat(previous.getKey().toStringUtf8()).isEqualTo("key " + stream);
            assertThat(previous.getValue().size()).isEqualTo(call.size);
        }
    }

    @Test
    void leavesInvalidHeadersToGrpc() throws Exception {
        client.call(1, FrameClient.headers(PUT).method("GET"));
        client.call(3, FrameClient.headers(PUT).set("content-type", "text/plain"));
        client.call(5, FrameClient.headers(PUT).add("grpc-encoding", "unknown"));
        client.call(7, FrameClient.headers(PUT));

        assertThat(List.of(
                        client.next(Http2FrameTypes.HEADERS),
                        client.next(Http2FrameTypes.HEADERS),
                        client.next(Http2FrameTypes.HEADERS)))
                .extracting(Frame::stream)
                .containsExactlyInAnyOrder(1, 3, 5);
        unanswered.take().complete(new PutResponse(HEADER, null));
        assertThat(client.next(Http2FrameTypes.HEADERS).stream()).isEqualTo(7);
        assertThat(unanswered).isEmpty();
    }
}
