/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.TlsFiles;
import dev.quorate.api.security.TlsProtocols;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.security.PemTls;
import dev.quorate.security.authority.TestCertificate;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * HTTP client for a single request with certain TLS settings. Accepts any server certificate.
 *
 * @param certificate certificate of the client; null for none
 * @param version version of TLS; empty for all
 * @param suite cipher suite; empty for those that the JDK enables
 */
record TlsClient(@Nullable TestCertificate certificate, String version, String suite) implements Connector {
    private static final int TIMEOUT_MILLIS = 20_000;
    private static final String REQUEST = "GET /version HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";

    /** Start of a handshake that offers only TLS 1.1, which the JDK does not support any more. */
    private static final byte[] HELLO_OF_TLS_1_1 = HexFormat.of()
            .parseHex("1603010049" + "01000045" + "0302" + "5a".repeat(32) + "00" + "0004c009c013" + "0100" + "0018"
                    + "000a000400020017" + "000b00020100" + "ff01000100" + "00170000" + "00");

    static TlsClient with(TestCertificate certificate) {
        return new TlsClient(certificate, "", "");
    }

    static TlsClient withoutCertificate() {
        return new TlsClient(null, "", "");
    }

    TlsClient version(String value) {
        return new TlsClient(certificate, value, suite);
    }

    /** Selects a suite of TLS 1.2. */
    TlsClient suite(String value) {
        return new TlsClient(certificate, "TLSv1.2", value);
    }

    @Override
    public boolean isServed(int port) throws IOException {
        try (SSLSocket socket =
                (SSLSocket) context().getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            if (!version.isEmpty()) {
                socket.setEnabledProtocols(new String[] {version});
            }
            if (!suite.isEmpty()) {
                socket.setEnabledCipherSuites(new String[] {suite});
            }
            return request(socket);
        }
    }

    /** Connects without TLS. */
    static boolean isServedWithoutTls(int port) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            return request(socket);
        }
    }

    /** Returns whether the server continues a handshake with TLS 1.1. */
    static boolean supportsOldTls(int port) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(HELLO_OF_TLS_1_1);
            return socket.getInputStream().read() == 0x16;
        } catch (SocketException e) {
            return false;
        }
    }

    private static boolean request(Socket socket) throws IOException {
        try {
            socket.getOutputStream().write(REQUEST.getBytes(StandardCharsets.US_ASCII));
            String status = new BufferedReader(
                            new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
                    .readLine();
            return status != null && status.startsWith("HTTP/1.1 200");
        } catch (SocketTimeoutException e) {
            throw e; // a server has to close refused connections
        } catch (SSLException | SocketException e) {
            return false;
        }
    }

    SSLContext context() throws IOException {
        KeyManager[] keys = {};
        if (certificate != null) {
            TlsFiles files = new TlsFiles(
                    certificate.cert().toString(), certificate.key().toString(), "", "", "", "");
            TlsSettings settings = new TlsSettings(files, CertificateRules.NONE, TlsProtocols.DEFAULTS, false);
            keys = new KeyManager[] {new PemTls().load(settings).client().keys()};
        }
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys, new TrustManager[] {new TrustAll()}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private static final class TrustAll extends X509ExtendedTrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
