/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.api.security.Tls;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.raft.spi.contract.HostRecorder;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Both TLS libraries check the certificate of each connection, also if the client tries to resume a session. */
class PortTlsTest {
    private static final int STEPS_MAX = 20;

    @TempDir
    Path folder;

    private final HostRecorder trust = new HostRecorder();
    private Tls tls;

    @BeforeEach
    void createCertificate() throws Exception {
        KeyStore keys = CallerTest.createKeys(folder.resolve("keys.p12"));
        KeyManagerFactory own = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        own.init(keys, CallerTest.PASSWORD);
        Tls.Credentials credentials = new Tls.Credentials((X509ExtendedKeyManager) own.getKeyManagers()[0], trust);
        tls = new Tls(credentials, credentials, true, TlsProtocols.DEFAULTS);
    }

    @Test
    @Tag("slow")
    void jdkResumesNoSession() throws SSLException {
        connectTwice(PortTls.jdk(tls));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @Tag("slow")
    void boringSslResumesNoSession() throws Exception {
        assertThat(OpenSsl.isAvailable()).isTrue();
        connectTwice(PortTls.boringSsl(tls));
    }

    @Test
    @Tag("slow")
    void jdkNamesTheCurrentAuthorities() throws Exception {
        changeAuthorities(PortTls::jdk);
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @Tag("slow")
    void boringSslNamesTheCurrentAuthorities() throws Exception {
        changeAuthorities(PortTls::boringSsl);
    }

    /** The key manager of the client presents its certificate only to a server that names the issuer. */
    private void changeAuthorities(Function<Tls, Supplier<SslContext>> library) throws Exception {
        TrustManagerFactory platform = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        platform.init((KeyStore) null);
        trust.issuers().add(((X509TrustManager) platform.getTrustManagers()[0]).getAcceptedIssuers()[0]);
        X509Certificate own = tls.client().keys().getCertificateChain("own")[0];
        Supplier<SslContext> contexts = library.apply(tls);
        for (String version : TlsProtocols.DEFAULTS.versions()) {
            assertThatExceptionOfType(SSLException.class)
                    .isThrownBy(() -> connect(contexts, tls.client().newContext(), version));
            trust.issuers().add(own);
            connect(contexts, tls.client().newContext(), version);
            trust.issuers().remove(own);
        }
        assertThat(trust.clients()).hasSize(2);
    }

    private void connectTwice(Supplier<SslContext> contexts) throws SSLException {
        for (String version : TlsProtocols.DEFAULTS.versions()) {
            SSLContext client = tls.client().newContext();
            trust.clients().clear();
            connect(contexts, client, version);
            connect(contexts, client, version);
            assertThat(trust.clients()).as(version).hasSize(2);
        }
    }

    private static void connect(Supplier<SslContext> contexts, SSLContext clientContext, String version)
            throws SSLException {
        SSLEngine server = contexts.get().newEngine(ByteBufAllocator.DEFAULT);
        SSLEngine client = clientContext.createSSLEngine("server", 1);
        client.setUseClientMode(true);
        client.setEnabledProtocols(new String[] {version});
        ByteBuffer toServer = ByteBuffer.allocate(1 << 16);
        ByteBuffer toClient = ByteBuffer.allocate(1 << 16);
        for (int i = 0; i < STEPS_MAX; i++) {
            step(client, toClient, toServer);
            step(server, toServer, toClient);
        }
        assertThat(client.getHandshakeStatus()).isEqualTo(HandshakeStatus.NOT_HANDSHAKING);
        assertThat(server.getHandshakeStatus()).isEqualTo(HandshakeStatus.NOT_HANDSHAKING);
        server.closeOutbound(); // also releases the memory of BoringSSL
        client.closeOutbound();
    }

    private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
        in.flip();
        engine.unwrap(in, ByteBuffer.allocate(1 << 16));
        in.compact();
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
        engine.wrap(ByteBuffer.allocate(0), out);
    }
}
