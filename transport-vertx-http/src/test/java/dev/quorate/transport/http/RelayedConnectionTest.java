/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.transport.HttpEndpoint;
import dev.quorate.api.transport.HttpSettings;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.Handler;
import dev.quorate.transport.http.route.HttpRequest;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.ReplyStream;
import dev.quorate.transport.http.route.Router;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.local.LocalAddress;
import io.netty.channel.local.LocalChannel;
import io.netty.channel.local.LocalIoHandler;
import io.netty.util.AttributeKey;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** HTTP/1.1 over a local channel that the test reads and writes as the relay of the client port does. */
class RelayedConnectionTest {
    private static final EventLoopGroup LOOP = new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
    private static final String ADDRESS = "relayed-under-test";
    private static final Caller CALLER = Caller.client("", "some-name", "10.0.0.1:1234");
    private static final int PIECE_BYTES = 16 << 10;
    private static final int PIECES = 1000;

    /** More than the endpoint buffers, and much less than all pieces. */
    private static final int PIECES_AHEAD_MAX = 64;

    private final MemoryBudget memory = new MemoryBudget(100 << 20);
    private final MemoryShare requests = memory.share(MemoryBudget.Use.REQUESTS);
    private final AtomicInteger openCalls = new AtomicInteger();
    private final AtomicInteger collected = new AtomicInteger();
    private final VertxHttpEndpoint endpoint = new VertxHttpEndpoint();
    private final AtomicInteger sent = new AtomicInteger();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final CompletableFuture<HttpRequest> received = new CompletableFuture<>();
    private final CompletableFuture<Page> reply = new CompletableFuture<>();
    private final AtomicInteger receivedBytes = new AtomicInteger();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private final class Pieces implements Body {
        @Override
        public CompletableFuture<Bytes> next() {
            return CompletableFuture.completedFuture(
                    sent.get() == PIECES || sent.incrementAndGet() < 0
                            ? Bytes.EMPTY
                            : Bytes.wrap(new byte[PIECE_BYTES]));
        }

        @Override
        public void close() {
            closed.complete(null);
        }
    }

    /** Counts the bytes of the response, which ends with the letters {@code end} or an empty chunk. */
    private final class Receiver extends SimpleChannelInboundHandler<ByteBuf> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
            receivedBytes.addAndGet(bytes.readableBytes());
            String text = bytes.toString(StandardCharsets.US_ASCII);
            if (text.endsWith("0\r\n\r\n") || text.endsWith("end")) {
                ended.complete(null);
            }
        }
    }

    @BeforeEach
    void start() {
        Map<String, Handler> routes = Map.of(
                "/stream", request -> CompletableFuture.completedFuture(new ReplyStream(200, Map.of(), new Pieces())),
                "/collect",
                        request -> request.body().collect(10 << 20).thenCompose(body -> {
                            collected.incrementAndGet();
                            return reply;
                        }),
                "/test",
                        request -> {
                            received.complete(request);
                            return reply;
                        });
        endpoint.start(
                ADDRESS,
                AccessRules.of(HttpSettings.DEFAULTS, List.of()),
                true,
                memory,
                vertx -> new Router(List.of(() -> routes)));
    }

    @AfterEach
    void stop() {
        endpoint.stop();
    }

    @AfterAll
    static void stopLoop() {
        LOOP.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    private static <T> T await(CompletableFuture<T> future) {
        return future.orTimeout(30, TimeUnit.SECONDS).join();
    }

    private Channel connect() {
        return new Bootstrap()
                .group(LOOP)
                .channel(LocalChannel.class)
                .attr(AttributeKey.valueOf(HttpEndpoint.CALLER_ATTRIBUTE), CALLER)
                .<IntConsumer>attr(AttributeKey.valueOf(HttpEndpoint.CALLS_ATTRIBUTE), openCalls::addAndGet)
                .handler(new Receiver())
                .connect(new LocalAddress(ADDRESS))
                .syncUninterruptibly()
                .channel();
    }

    private static void send(Channel channel, String text) {
        channel.writeAndFlush(Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII))
                .syncUninterruptibly();
    }

    /** Waits until a counter has not changed for a while. */
    private static int settled(AtomicInteger counter) {
        int last = 0;
        for (int unchanged = 0; unchanged < 10; unchanged++) {
            Conditions.pause(Duration.ofMillis(20));
            int now = counter.get();
            if (now != last || now == 0) {
                unchanged = 0;
            }
            last = now;
        }
        return last;
    }

    private static void until(BooleanSupplier condition) {
        Conditions.await("the state of the connection", condition::getAsBoolean);
    }

    /** Writes as the relay does, only while the channel is writable. */
    private static void relay(Channel channel, String text) {
        for (int at = 0; at < text.length(); at += PIECE_BYTES) {
            until(() -> channel.isWritable() || !channel.isActive());
            String piece = text.substring(at, Math.min(text.length(), at + PIECE_BYTES));
            channel.writeAndFlush(Unpooled.copiedBuffer(piece, StandardCharsets.US_ASCII))
                    .awaitUninterruptibly();
        }
    }

    @Test
    void countsUnfinishedHeadsAndClosesConnectionsBeyondTheShare() {
        String head = "GET /test HTTP/1.1\r\nLong: " + "a".repeat(900_000);
        Channel first = connect();
        relay(first, head);
        until(() -> requests.usedBytes() >= 2_700_000);

        Channel second = connect();
        relay(second, head);
        until(() -> !second.isActive());
        send(connect(), "GET /test HTTP/1.1\r\nHost: x\r\n\r\n");
        reply.complete(Page.ok("text/plain", "end"));
        await(ended);

        first.close();
        until(() -> requests.usedBytes() == 0 && openCalls.get() == 0);
    }

    @Test
    void letsACollectedBodyWaitForRoomAndCountsItUntilTheAnswer() {
        String head = "PUT /collect HTTP/1.1\r\nHost: x\r\nContent-Length: 900000\r\n\r\n";
        relay(connect(), head + "a".repeat(900_000));
        until(() -> collected.get() == 1);
        Channel second = connect();
        relay(second, head + "a".repeat(PIECE_BYTES));
        until(() -> openCalls.get() == 2 && requests.usedBytes() > 2_700_000 + PIECE_BYTES);
        assertThat(requests.usedBytes()).isLessThan(3_000_000);

        reply.complete(Page.ok("text/plain", "end"));
        relay(second, "a".repeat(900_000 - PIECE_BYTES));

        until(() -> collected.get() == 2 && requests.usedBytes() == 0 && openCalls.get() == 0);
    }

    @Test
    void releasesTheBuffersOfTheClientPort() {
        String request = "PUT /collect HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc";
        ByteBuf bytes = Unpooled.copiedBuffer(request, StandardCharsets.US_ASCII);

        connect().writeAndFlush(bytes);

        until(() -> collected.get() == 1 && bytes.refCnt() == 0);
    }

    @Test
    void countsPipelinedRequestsUntilTheirClientIsGone() {
        Channel channel = connect();
        send(channel, "GET /test HTTP/1.1\r\nHost: x\r\n\r\n".repeat(2000));
        HttpRequest first = await(received);
        until(() -> openCalls.get() == 1); // the first read counts as a second call until it has ended
        assertThat(requests.usedBytes()).isGreaterThan(50_000);

        channel.close();

        await(first.disconnected());
        until(() -> requests.usedBytes() == 0 && openCalls.get() == 0);
    }

    @Test
    void answersPipelinedRequestsThatHaveWaited() {
        send(connect(), "PUT /collect HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\na".repeat(1000));
        until(() -> collected.get() == 1 && openCalls.get() == 1);
        assertThat(requests.usedBytes()).isGreaterThan(50_000);

        reply.complete(Page.ok("text/plain", "end"));

        until(() -> collected.get() == 1000 && requests.usedBytes() == 0 && openCalls.get() == 0);
    }

    @Test
    void answersPipelinedRequestsAndRefusesOneWithoutRoom() {
        reply.complete(Page.ok("text/plain", "end"));
        Channel channel = connect();
        relay(channel, "PUT /collect HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\na".repeat(500));
        until(() -> collected.get() == 500 && requests.usedBytes() == 0);

        requests.take(requests.limitBytes() - 1000);
        send(channel, "GET /test HTTP/1.1\r\nHost: x\r\n\r\n");

        until(() -> requests.refusals() > 0 && openCalls.get() == 0);
        assertThat(received).isNotDone();
    }

    @Test
    void streamsAsFastAsTheRelayReads() {
        Channel channel = connect();
        channel.config().setAutoRead(false);
        send(channel, "GET /stream HTTP/1.1\r\nHost: x\r\n\r\n");
        assertThat(settled(sent)).isLessThan(PIECES_AHEAD_MAX);

        channel.config().setAutoRead(true);

        await(closed);
        await(ended);
        assertThat(receivedBytes.get()).isGreaterThan(PIECES * PIECE_BYTES);
    }

    @Test
    void sendsAWholeResponseBeforeItClosesTheConnection() {
        sent.set(PIECES - 4);
        Channel channel = connect();
        channel.config().setAutoRead(false);
        send(channel, "GET /stream HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        assertThat(settled(sent)).isEqualTo(PIECES);
        await(closed);

        channel.config().setAutoRead(true);

        await(ended);
        assertThat(channel.closeFuture().awaitUninterruptibly(30, TimeUnit.SECONDS))
                .isTrue();
    }

    @Test
    void closesAStreamWhoseClientDisconnectsWithoutReading() {
        Channel channel = connect();
        channel.config().setAutoRead(false);
        send(channel, "GET /stream HTTP/1.1\r\nHost: x\r\n\r\n");
        settled(sent);

        channel.close();

        await(closed);
    }

    @Test
    @Tag("slow")
    void receivesABodyAsFastAsTheHandlerReads() {
        Channel channel = connect();
        send(channel, "POST /test HTTP/1.1\r\nHost: x\r\nContent-Length: " + PIECES * PIECE_BYTES + "\r\n\r\n");
        HttpRequest uploading = await(received);
        assertThat(uploading.caller()).isEqualTo(CALLER);
        channel.eventLoop().execute(() -> upload(channel));
        assertThat(settled(sent)).isLessThan(PIECES_AHEAD_MAX);

        uploading
                .body()
                .collect(Integer.MAX_VALUE)
                .thenAccept(all -> reply.complete(Page.ok(Page.TEXT, all.length() + " end")));

        await(ended);
        assertThat(sent).hasValue(PIECES);
        assertThat(await(reply).body()).isEqualTo(Bytes.utf8(PIECES * PIECE_BYTES + " end"));
    }

    /** Writes while the channel is writable, then tries again. */
    private void upload(Channel channel) {
        while (channel.isWritable() && sent.get() < PIECES) {
            sent.incrementAndGet();
            channel.writeAndFlush(Unpooled.wrappedBuffer(new byte[PIECE_BYTES]));
        }
        if (sent.get() < PIECES) {
            channel.eventLoop().schedule(() -> upload(channel), 1, TimeUnit.MILLISECONDS);
        }
    }

    /** A page is written at once, even if it exceeds the limit of unread bytes. */
    @Test
    void sendsLargePages() {
        String text = "x".repeat(PIECES * PIECE_BYTES) + "end";
        reply.complete(Page.ok(Page.TEXT, text));

        send(connect(), "GET /test HTTP/1.1\r\nHost: x\r\n\r\n");

        await(ended);
        assertThat(receivedBytes.get()).isGreaterThan(text.length());
    }
}
