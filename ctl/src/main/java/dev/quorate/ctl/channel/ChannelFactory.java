/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import dev.quorate.api.platform.Clock;
import dev.quorate.client.channel.Channel;
import dev.quorate.connect.HttpCaller;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Opens the channels of the command line.
 *
 * @param clock source of the time
 * @param dialNanos time limit for connecting to one address; raised to 5 s
 * @param keepAliveNanos silence after which the client pings a server that has calls; raised to 10 s
 * @param keepAliveTimeoutNanos time limit of that ping; raised to 1 s
 * @param sendMax largest request in bytes
 * @param receiveMax largest response in bytes
 */
@API(status = API.Status.INTERNAL)
public record ChannelFactory(
        Clock clock,
        Certificates tls,
        long dialNanos,
        long keepAliveNanos,
        long keepAliveTimeoutNanos,
        int sendMax,
        int receiveMax) {
    /** Applies the minimums. Servers close connections that ping more often. */
    public ChannelFactory {
        dialNanos = Math.clamp(dialNanos, 5_000_000_000L, Integer.MAX_VALUE * 1_000_000L);
        keepAliveNanos = Math.max(keepAliveNanos, 10_000_000_000L);
        keepAliveTimeoutNanos = Math.max(keepAliveTimeoutNanos, 1_000_000_000L);
    }

    public ChannelFactory withTls(Certificates other) {
        return new ChannelFactory(clock, other, dialNanos, keepAliveNanos, keepAliveTimeoutNanos, sendMax, receiveMax);
    }

    /**
     * Returns a channel that has not connected yet.
     *
     * @param endpoint such as {@code 127.0.0.1:2379}, {@code https://host:2379} or {@code unix://path}
     * @throws IOException if the endpoint is malformed, or a file that it needs is missing or malformed
     */
    public Channel open(String endpoint) throws IOException {
        Endpoint parsed = Endpoint.parse(endpoint);
        return new Http2Channel(this, parsed, tlsOf(parsed), Http2Channel.CALLS_PER_CONNECTION);
    }

    private @Nullable ClientTls tlsOf(Endpoint parsed) throws IOException {
        boolean secured = parsed.security() == Endpoint.Security.REQUIRED
                || (parsed.security() == Endpoint.Security.IF_CONFIGURED && tls.isConfigured());
        return secured ? ClientTls.load(tls) : null;
    }

    /**
     * Reads a page over a connection like that of a channel, without a time limit.
     *
     * @param token the token of a login, or empty
     * @param aborts receives a task that ends the wait
     * @param chain receives the certificates of the server, if the connection has TLS
     */
    public HttpCaller.Response get(
            String endpoint,
            String path,
            String token,
            Consumer<Runnable> aborts,
            Consumer<List<X509Certificate>> chain)
            throws IOException {
        Endpoint parsed = Endpoint.parse(endpoint);
        ClientTls secure = tlsOf(parsed);
        try (Socket plain = parsed.dial(0)) {
            aborts.accept(() -> HttpCaller.close(plain));
            Socket socket = secure == null ? plain : secure.connect(plain, parsed, "http/1.1");
            if (socket instanceof SSLSocket secured) {
                chain.accept(Stream.of(secured.getSession().getPeerCertificates())
                        .map(X509Certificate.class::cast)
                        .toList());
            }
            return HttpCaller.get(
                    socket,
                    URI.create("http://" + (parsed.port() == 0 ? "localhost" : parsed.authority()) + path),
                    token.isEmpty() ? Map.of() : Map.of("Authorization", token));
        }
    }
}
