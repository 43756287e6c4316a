/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.tls;

import dev.quorate.transport.peer.ConnectionSslContext;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.spi.tls.SslContextFactory;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.apiguardian.api.API;

/**
 * TLS options of Vert.x that request a new {@link SSLContext} for each connection, so that the owner of the contexts
 * controls keys and trust, and no session is resumed. Clients check that the certificate belongs to the host that they
 * dialled, unless the trust manager of the context does so itself.
 */
@API(status = API.Status.INTERNAL)
public final class TlsOptions extends JdkSSLEngineOptions {

    private final ConnectionSslContext serverContext;
    private final SslContext clientContext;

    /**
     * Creates options. The first call takes up to a second, because Netty reads the certificates of the platform.
     *
     * @param clientAuth whether a server requires certificates of its clients
     * @param versions enabled versions of TLS, as the JDK names them
     * @param cipherSuites enabled cipher suites in the order of preference; unsupported ones are ignored
     */
    public TlsOptions(
            Supplier<SSLContext> contexts, boolean clientAuth, List<String> versions, List<String> cipherSuites) {
        this(
                new ConnectionSslContext(
                        contexts, false, clientAuth, versions, cipherSuites, ApplicationProtocolConfig.DISABLED),
                new ConnectionSslContext(
                        contexts, true, false, versions, cipherSuites, ApplicationProtocolConfig.DISABLED));
    }

    private TlsOptions(ConnectionSslContext serverContext, SslContext clientContext) {
        this.serverContext = serverContext;
        this.clientContext = clientContext;
        setUseWorkerThread(true); // a certificate check may read files and resolve host names
    }

    /**
     * Enables TLS for a server of HTTP/1.x, and logs failed handshakes. Vert.x reports them without an address.
     *
     * @param options options of the server, which are changed
     * @param endpoint name of the port in the log, such as {@code peer}
     */
    public void enable(HttpServerOptions options, String endpoint) {
        options.setSsl(true)
                .setUseAlpn(false)
                .setKeyCertOptions(KeyCertOptions.wrap(EmptyKeyManager.INSTANCE))
                .setSslEngineOptions(new TlsOptions(serverContext.loggingRejections(endpoint), clientContext));
    }

    @Override
    public TlsOptions copy() {
        return new TlsOptions(serverContext, clientContext);
    }

    @Override
    public SslContextFactory sslContextFactory() {
        return new Factory();
    }

    /** Vert.x selects the side before it creates the context. */
    private final class Factory implements SslContextFactory {
        private boolean server;

        @Override
        public SslContextFactory forServer(ClientAuth ignored) {
            server = true;
            return this;
        }

        @Override
        public SslContext create() {
            return server ? serverContext : clientContext;
        }
    }
}
