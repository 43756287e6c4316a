/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.platform.Metrics;
import dev.quorate.api.transport.HttpEndpoint;
import dev.quorate.api.transport.ListenerSettings;
import dev.quorate.transport.http.status.FakeServices;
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
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Connects to the endpoint through a local channel, as the transport that owns the client port does. */
class VertxHttpEndpointTest {
    private static final EventLoopGroup LOOPS = new MultiThreadIoEventLoopGroup(1, LocalIoHandler.newFactory());
    private static final Pattern DATE = Pattern.compile("Date: \\w{3}, \\d\\d \\w{3} \\d{4} \\d\\d:\\d\\d:\\d\\d GMT");
    private static final ListenerSettings SETTINGS = new ListenerSettings(List.of(), 1 << 20, 0, 0, 0, 0);
    private static final String ADDRESS = "endpoint-under-test";

    private final FakeServices member = new FakeServices();
    private final VertxHttpEndpoint endpoint = new VertxHttpEndpoint();

    @BeforeEach
    void start() {
        endpoint.start(ADDRESS, member.services(), SETTINGS, new PrometheusMetrics());
    }

    @AfterEach
    void stop() {
        endpoint.stop();
    }

    @AfterAll
    static void stopLoops() {
        LOOPS.shutdownGracefully();
    }

    /** Sends a request and returns all bytes that the endpoint sends before it closes the connection. */
    private static String exchange(String request) {
        StringBuilder received = new StringBuilder();
        CompletableFuture<String> whole = new CompletableFuture<>();
        Channel channel = new Bootstrap()
                .group(LOOPS)
                .channel(LocalChannel.class)
                .handler(new SimpleChannelInboundHandler<ByteBuf>() {
                    @Override
                    protected void channelRead0(ChannelHandlerContext context, ByteBuf message) {
                        received.append(message.toString(StandardCharsets.ISO_8859_1));
                    }

                    @Override
                    public void channelInactive(ChannelHandlerContext context) {
                        whole.complete(received.toString());
                    }
                })
                .connect(new LocalAddress(ADDRESS))
                .syncUninterruptibly()
                .channel();
        channel.writeAndFlush(Unpooled.copiedBuffer(request, StandardCharsets.ISO_8859_1));
        return DATE.matcher(whole.orTimeout(30, TimeUnit.SECONDS).join()).replaceAll("Date: D");
    }

    @Test
    void sendsTheHeadersOfEtcd() {
        assertThat(exchange("GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"))
                .startsWith("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nDate: D\r\n")
                .contains("\r\nContent-Length: 62\r\n")
                .endsWith("\r\n\r\n{\"etcdserver\":\"3.7.5\",\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\"}");
    }

    @Test
    void closesTheConnectionAfterAnHttp10Request() {
        assertThat(exchange("GET /livez HTTP/1.0\r\n\r\n"))
                .startsWith("HTTP/1.0 200 OK\r\n")
                .endsWith("\r\n\r\nok\n");
    }

    @Test
    void refusesRequestsWithoutExactlyOneHost() {
        assertThat(exchange("GET /livez HTTP/1.1\r\n\r\n"))
                .startsWith("HTTP/1.1 400 Bad Request\r\n")
                .endsWith("\r\n\r\n400 Bad Request: missing required Host header");
        assertThat(exchange("GET /livez HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n"))
                .endsWith("\r\n\r\n400 Bad Request");
        assertThat(exchange("GET /livez HTTP/1.1\r\nHost: a b\r\n\r\n"))
                .endsWith("\r\n\r\n400 Bad Request: malformed Host header");
    }

    @Test
    void sendsNoBodyForHead() {
        assertThat(exchange("HEAD /health HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"))
                .startsWith("HTTP/1.1 405 Method Not Allowed\r\nAllow: GET\r\n")
                .contains("\r\nContent-Length: 19\r\n")
                .endsWith("\r\n\r\n");
    }

    @Test
    void discardsAnUnreadBodyBeforeTheNextRequest() {
        String body = "x".repeat(3 << 20);

        assertThat(exchange("POST /nope HTTP/1.1\r\nHost: x\r\nContent-Length: " + body.length() + "\r\n\r\n" + body
                        + "GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"))
                .startsWith("HTTP/1.1 404 Not Found\r\n")
                .contains("404 page not found\nHTTP/1.1 200 OK\r\n")
                .endsWith("\r\n\r\nok\n");
    }

    @Test
    void ignoresUpgradesToHttp2() {
        assertThat(exchange(String.join(
                        "\r\n",
                        "GET /livez HTTP/1.1",
                        "Host: x",
                        "Connection: Upgrade, HTTP2-Settings",
                        "Upgrade: h2c",
                        "HTTP2-Settings: AAMAAABkAAQAoAAAAAIAAAAA",
                        "",
                        "GET /version HTTP/1.1",
                        "Host: x",
                        "Connection: close",
                        "",
                        "")))
                .startsWith("HTTP/1.1 200 OK\r\n")
                .contains("\r\n\r\nok\nHTTP/1.1 200 OK\r\n");
    }

    @Test
    void returnsMetricsOfTheMember() {
        assertThat(exchange("GET /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"))
                .contains("Content-Type: text/plain; version=0.0.4; charset=utf-8; escaping=underscores\r\n")
                .contains("\netcd_server_health_success 0\n");
    }

    @Test
    void restartsAtTheSameAddress() {
        assertThatThrownBy(() -> endpoint.start("other", member.services(), SETTINGS, Metrics.NONE))
                .isInstanceOf(IllegalStateException.class);
        endpoint.stop();
        endpoint.stop();
        endpoint.start(ADDRESS, member.services(), SETTINGS, Metrics.NONE);

        assertThat(exchange("GET /metrics HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"))
                .contains("\nprocess_start_time_seconds ");
    }

    @Test
    void isFoundByServiceLoader() {
        assertThat(ServiceLoader.load(HttpEndpoint.class)).hasExactlyElementsOfTypes(VertxHttpEndpoint.class);
    }
}
