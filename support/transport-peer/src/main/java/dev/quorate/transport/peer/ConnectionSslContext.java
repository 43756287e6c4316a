/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.api.text.AddressText;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.logging.Repeats;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSessionContext;
import org.apiguardian.api.API;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * TLS for Netty with a new context of the JDK for each connection. Clients check that the certificate belongs to the
 * host that they dialled, unless the trust manager of the context does so itself. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class ConnectionSslContext extends SslContext {
    private static final Logger LOG = Logs.of(ConnectionSslContext.class);

    /** Start of the message by which the JDK reports an alert of TLS. */
    private static final String RECEIVED_ALERT = "Received fatal alert: ";

    private final Supplier<JdkSslContext> contexts;
    private final JdkSslContext first;
    private final BiConsumer<String, Throwable> rejected;

    /**
     * Creates the context of a client or a server.
     *
     * @param clientAuth whether a server requires certificates of its clients
     */
    public ConnectionSslContext(
            Supplier<SSLContext> contexts,
            boolean client,
            boolean clientAuth,
            List<String> versions,
            List<String> cipherSuites,
            ApplicationProtocolConfig alpn) {
        this.contexts = () -> new JdkSslContext(
                contexts.get(),
                client,
                cipherSuites,
                SupportedCipherSuiteFilter.INSTANCE,
                alpn,
                clientAuth ? ClientAuth.REQUIRE : ClientAuth.NONE,
                versions.toArray(String[]::new),
                false);
        first = this.contexts.get();
        rejected = (remote, failure) -> {};
    }

    private ConnectionSslContext(ConnectionSslContext original, BiConsumer<String, Throwable> rejected) {
        this.contexts = original.contexts;
        this.first = original.first;
        this.rejected = rejected;
    }

    /**
     * Returns a copy that logs each failed handshake, with the remote address.
     *
     * @param endpoint name of the port in the log, such as {@code peer}
     */
    public ConnectionSslContext loggingRejections(String endpoint) {
        Repeats repeats = new Repeats(); // peers and scrapers retry
        return new ConnectionSslContext(
                this,
                (remote, failure) -> LOG.atLevel(
                                FailureText.isClosedConnection(failure)
                                        ? Level.DEBUG
                                        : repeats.levelOf(reasonOf(failure)))
                        .addKeyValue("remote-addr", remote)
                        .addKeyValue("error", reasonOf(failure))
                        .log("rejected connection on " + endpoint + " endpoint"));
    }

    /**
     * Returns the reason of a failed connection for log messages. If the other side has refused the certificate, it is
     * the text of etcd.
     *
     * @param failure exception of the connection
     */
    public static String reasonOf(Throwable failure) {
        if (failure instanceof NotSslRecordException) { // its message may contain the bytes of the request
            return "tls: first record does not look like a TLS handshake";
        }
        Throwable rejection = Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(8)
                .filter(link ->
                        Objects.requireNonNullElse(link.getMessage(), "").contains("x509: "))
                .findFirst()
                .orElse(failure); // Vert.x wraps the reason for which a certificate was rejected
        String text = FailureText.of(rejection);
        int alert = text.indexOf(RECEIVED_ALERT);
        if (alert < 0) {
            return text;
        }
        String name = text.substring(alert + RECEIVED_ALERT.length());
        boolean certificate =
                name.equals("certificate_unknown"); // the alert that the JDK sends for any refused certificate
        return "remote error: tls: " + (certificate ? "bad certificate" : name.replace('_', ' '));
    }

    @Override
    protected SslHandler newHandler(ByteBufAllocator allocator, boolean startTls, Executor executor) {
        return reporting(super.newHandler(allocator, startTls, executor), "");
    }

    @Override
    protected SslHandler newHandler(
            ByteBufAllocator allocator, String host, int port, boolean startTls, Executor executor) {
        return reporting(
                super.newHandler(allocator, host, port, startTls, executor),
                AddressText.of(InetSocketAddress.createUnresolved(host, Math.max(0, port))));
    }

    private SslHandler reporting(SslHandler handler, String remote) {
        handler.handshakeFuture().addListener(handshake -> {
            if (!handshake.isSuccess()) {
                rejected.accept(remote, handshake.cause());
            }
        });
        return handler;
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
        return checkingHost(contexts.get().newEngine(allocator));
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
        return checkingHost(contexts.get().newEngine(allocator, host, port));
    }

    /** Enables the check of the host name in server certificates. */
    private SSLEngine checkingHost(SSLEngine engine) {
        if (isClient()) {
            SSLParameters parameters = engine.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            engine.setSSLParameters(parameters);
        }
        return engine;
    }

    @Override
    public boolean isClient() {
        return first.isClient();
    }

    @Override
    public List<String> cipherSuites() {
        return first.cipherSuites();
    }

    @Override
    @SuppressWarnings("deprecation") // declared by Netty
    public ApplicationProtocolNegotiator applicationProtocolNegotiator() {
        return first.applicationProtocolNegotiator();
    }

    @Override
    public SSLSessionContext sessionContext() {
        return first.sessionContext();
    }
}
