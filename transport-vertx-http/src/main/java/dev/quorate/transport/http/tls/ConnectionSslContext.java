/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.tls;

import dev.quorate.api.text.AddressText;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSessionContext;

/** Uses a new context of the JDK for each connection. Thread-safe. */
final class ConnectionSslContext extends SslContext {
    private final Supplier<JdkSslContext> contexts;
    private final JdkSslContext first;
    private final BiConsumer<String, Throwable> rejected;

    ConnectionSslContext(
            Supplier<SSLContext> contexts,
            boolean client,
            ClientAuth clientAuth,
            List<String> versions,
            List<String> cipherSuites) {
        this.contexts = () -> new JdkSslContext(
                contexts.get(),
                client,
                cipherSuites,
                SupportedCipherSuiteFilter.INSTANCE,
                ApplicationProtocolConfig.DISABLED,
                clientAuth,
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

    /** Returns a copy that reports each failed handshake, with the remote address. */
    ConnectionSslContext reportingTo(BiConsumer<String, Throwable> listener) {
        return new ConnectionSslContext(this, listener);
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
