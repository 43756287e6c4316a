/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import dev.quorate.api.inbound.Caller;
import dev.quorate.api.security.Tls;
import dev.quorate.transport.grpc.call.ConnectionCaller;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.OpenSslSessionTicketKey;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;

/**
 * TLS of a client port. Uses BoringSSL if its library, netty-tcnative, is on the class path, else the JDK. No session
 * is resumed, see {@link Tls}.
 *
 * @param contexts returns the context for the next connection; may read files
 * @param handshakes runs the tasks of handshakes, which may block
 * @param plaintextAllowed whether connections without TLS are accepted at the same address
 */
record PortTls(Supplier<SslContext> contexts, Executor handshakes, boolean plaintextAllowed) {
    /** Time limit for a handshake, from the first byte. Same as etcd. */
    static final int HANDSHAKE_SECONDS_MAX = 10;

    private static final int HANDSHAKE_RECORD = 0x16;
    private static final int TICKET_KEY_BYTES = 16; // length of each part of a ticket key: name, HMAC key, AES key
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final ApplicationProtocolConfig HTTP = new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            "h2",
            "http/1.1");

    /**
     * Prepares TLS.
     *
     * @throws IOException if the versions or cipher suites are not supported
     */
    static PortTls of(Tls tls, Executor handshakes, boolean plaintextAllowed) throws IOException {
        Supplier<SslContext> contexts = OpenSsl.isAvailable() ? boringSsl(tls) : jdk(tls);
        try {
            var _ = contexts.get(); // also loads classes, which would delay the first connection
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        return new PortTls(contexts, handshakes, plaintextAllowed);
    }

    static Supplier<SslContext> jdk(Tls tls) {
        return () -> new JdkSslContext(
                tls.server().newContext(),
                false,
                tls.protocols().cipherSuites(),
                SupportedCipherSuiteFilter.INSTANCE,
                HTTP,
                clientAuth(tls),
                tls.protocols().versions().toArray(String[]::new),
                false);
    }

    /** A context of BoringSSL, which has a fixed list of the authorities that it names to clients. */
    private record Shared(SslContext context, List<X509Certificate> issuers) {}

    static Supplier<SslContext> boringSsl(Tls tls) {
        AtomicReference<Shared> latest = new AtomicReference<>();
        return () -> {
            List<X509Certificate> issuers =
                    tls.clientAuth() ? List.of(tls.server().trust().getAcceptedIssuers()) : List.of();
            Shared shared = latest.get();
            if (shared == null || !shared.issuers.equals(issuers)) {
                shared = new Shared(newBoringSsl(tls), issuers);
                latest.set(shared);
            }
            // Invalidates the session tickets of earlier connections.
            ((OpenSslSessionContext) shared.context.sessionContext()).setTicketKeys(newTicketKey());
            return shared.context;
        };
    }

    private static SslContext newBoringSsl(Tls tls) {
        try {
            SslContext context = SslContextBuilder.forServer(tls.server().keys())
                    .sslProvider(SslProvider.OPENSSL)
                    .trustManager(tls.server().trust())
                    .clientAuth(clientAuth(tls))
                    .protocols(tls.protocols().versions())
                    .ciphers(tls.protocols().cipherSuites(), SupportedCipherSuiteFilter.INSTANCE)
                    .applicationProtocolConfig(HTTP)
                    .build();
            ((OpenSslSessionContext) context.sessionContext()).setSessionCacheEnabled(false);
            return context;
        } catch (SSLException e) {
            throw new UncheckedIOException(new IOException("cannot prepare TLS: " + e.getMessage(), e));
        }
    }

    private static OpenSslSessionTicketKey newTicketKey() {
        byte[][] parts = new byte[3][TICKET_KEY_BYTES];
        for (byte[] part : parts) {
            RANDOM.nextBytes(part);
        }
        return new OpenSslSessionTicketKey(parts[0], parts[1], parts[2]);
    }

    private static ClientAuth clientAuth(Tls tls) {
        return tls.clientAuth() ? ClientAuth.REQUIRE : ClientAuth.NONE;
    }

    /** Returns whether a connection with this first byte starts a TLS handshake. */
    static boolean isHandshake(int firstByte) {
        return firstByte == HANDSHAKE_RECORD;
    }

    /** Creates the handler of a connection. The address of the client is for {@code CertificateRules.clientAddress}. */
    SslHandler newHandler(Channel connection, SslContext context) {
        SslHandler handler = connection.remoteAddress() instanceof InetSocketAddress remote
                ? context.newHandler(connection.alloc(), remote.getHostString(), remote.getPort(), handshakes)
                : context.newHandler(connection.alloc(), handshakes);
        handler.setHandshakeTimeout(HANDSHAKE_SECONDS_MAX, TimeUnit.SECONDS);
        return handler;
    }

    /** Returns the identity of the client of a connection, without a token. */
    static Caller callerOf(Channel connection) {
        SslHandler tls = connection.pipeline().get(SslHandler.class);
        String address = connection.remoteAddress() instanceof InetSocketAddress remote
                ? NetUtil.toSocketAddressString(remote)
                : "";
        return Caller.client("", ConnectionCaller.certificateName(tls), address);
    }
}
