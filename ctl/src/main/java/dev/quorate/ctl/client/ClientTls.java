/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.Collection;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** TLS connections with certificates from PEM files, read by the JDK alone. */
final class ClientTls {
    private static final char[] NO_PASSWORD = new char[0];
    /** Algorithm identifiers of PKCS #8: rsaEncryption, and the start of id-ecPublicKey, which a curve follows. */
    private static final byte[] RSA = {
        0x30, 0x0D, 6, 9, 0x2A, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xF7, 13, 1, 1, 1, 5, 0
    };

    private static final byte[] EC = {6, 7, 0x2A, (byte) 0x86, 0x48, (byte) 0xCE, 0x3D, 2, 1};
    private static final byte[] VERSION = {2, 1, 0};

    private final SSLContext context;
    private final ClientSettings.Certificates settings;

    private ClientTls(SSLContext context, ClientSettings.Certificates settings) {
        this.context = context;
        this.settings = settings;
    }

    /**
     * Reads the files.
     *
     * @throws IOException if a file is missing or malformed; the message has the text of etcd
     */
    static ClientTls load(ClientSettings.Certificates settings) throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys(settings), trust(settings), null);
            return new ClientTls(context, settings);
        } catch (GeneralSecurityException e) {
            throw new IOException("tls: " + e.getMessage(), e);
        }
    }

    SSLContext context() {
        return context;
    }

    SSLSocketFactory socketFactory() {
        return context.getSocketFactory();
    }

    /** Performs the handshake on a connected socket. */
    SSLSocket connect(Socket socket, Endpoint endpoint) throws IOException {
        String name = settings.serverName().isEmpty() ? endpoint.serverName() : settings.serverName();
        SSLSocket secured = (SSLSocket) context.getSocketFactory().createSocket(socket, name, endpoint.port(), true);
        SSLParameters parameters = secured.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {"h2"});
        if (!settings.skipVerify()) {
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
        }
        secured.setSSLParameters(parameters);
        secured.startHandshake();
        return secured;
    }

    private static KeyManager @Nullable [] keys(ClientSettings.Certificates settings)
            throws IOException, GeneralSecurityException {
        if (settings.cert().isEmpty() && settings.key().isEmpty()) {
            return null;
        }
        if (settings.cert().isEmpty() || settings.key().isEmpty()) {
            throw new IOException("KeyFile and CertFile must both be present[key: " + settings.key() + ", cert: "
                    + settings.cert() + "]");
        }
        Collection<? extends Certificate> chain = certificates(settings.cert());
        if (chain.isEmpty()) {
            throw new IOException("tls: failed to find any PEM data in certificate input");
        }
        KeyStore store = emptyStore();
        store.setKeyEntry("own", key(read(settings.key())), NO_PASSWORD, chain.toArray(Certificate[]::new));
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, NO_PASSWORD);
        return factory.getKeyManagers();
    }

    private static TrustManager @Nullable [] trust(ClientSettings.Certificates settings)
            throws IOException, GeneralSecurityException {
        if (settings.skipVerify()) {
            return new TrustManager[] {new AcceptAllTrustManager()};
        }
        if (settings.authorities().isEmpty()) {
            return null; // selects the trusted authorities of the platform
        }
        KeyStore store = emptyStore();
        int number = 0;
        for (Certificate authority : certificates(settings.authorities())) {
            store.setCertificateEntry("ca-" + number, authority);
            number++;
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }

    /** The store stays in memory. PKCS #12 would spend 0.1 s on deriving a key from the empty password. */
    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, NO_PASSWORD);
        return store;
    }

    private static String read(String file) throws IOException {
        try {
            return Files.readString(Path.of(file), StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException e) {
            throw new IOException("open " + file + ": no such file or directory", e);
        }
    }

    private static Collection<? extends Certificate> certificates(String file)
            throws IOException, GeneralSecurityException {
        byte[] pem = read(file).getBytes(StandardCharsets.ISO_8859_1);
        return CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(pem));
    }

    /** Decodes the first private key of a PEM text: PKCS #8, PKCS #1 or SEC 1, not encrypted. */
    static PrivateKey key(String pem) throws IOException, GeneralSecurityException {
        byte[] pkcs8 = block(pem, "PRIVATE KEY");
        if (pkcs8 != null) {
            return decode(pkcs8);
        }
        byte[] pkcs1 = block(pem, "RSA PRIVATE KEY");
        if (pkcs1 != null) {
            return decode(element(0x30, VERSION, RSA, element(4, pkcs1)));
        }
        byte[] sec1 = block(pem, "EC PRIVATE KEY");
        if (sec1 != null) {
            return decode(element(0x30, VERSION, element(0x30, EC, curve(sec1)), element(4, sec1)));
        }
        throw new IOException("tls: failed to find any PEM data in key input");
    }

    private static byte @Nullable [] block(String pem, String label) {
        String begin = "-----BEGIN " + label + "-----";
        int start = pem.indexOf(begin);
        int end = pem.indexOf("-----END " + label + "-----");
        return start < 0 || end < start
                ? null
                : Base64.getMimeDecoder().decode(pem.substring(start + begin.length(), end));
    }

    private static PrivateKey decode(byte[] pkcs8) throws GeneralSecurityException {
        PKCS8EncodedKeySpec encoded = new PKCS8EncodedKeySpec(pkcs8);
        GeneralSecurityException first = null;
        for (String algorithm : new String[] {"EC", "RSA", "EdDSA"}) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(encoded);
            } catch (GeneralSecurityException e) {
                first = first == null ? e : first;
            }
        }
        throw new GeneralSecurityException("failed to parse private key", first);
    }

    /** Returns the curve of a SEC 1 key: the object identifier in its element with tag 0. */
    private static byte[] curve(byte[] sec1) throws IOException {
        for (int i = 0; i + 3 < sec1.length; i++) {
            int length = sec1[i + 1];
            if (sec1[i] == (byte) 0xA0 && length > 2 && sec1[i + 2] == 6 && sec1[i + 3] == length - 2) {
                byte[] curve = new byte[length];
                System.arraycopy(sec1, i + 2, curve, 0, length);
                return curve;
            }
        }
        throw new IOException("tls: the key does not name its curve");
    }

    /** Encodes an element of DER. */
    private static byte[] element(int tag, byte[]... parts) {
        int length = 0;
        for (byte[] part : parts) {
            length += part.length;
        }
        byte[] head = {(byte) tag, (byte) 0x82, (byte) (length >> 8), (byte) length};
        if (length < 0x80) { // DER requires the shortest form
            head = new byte[] {(byte) tag, (byte) length};
        } else if (length < 0x100) {
            head = new byte[] {(byte) tag, (byte) 0x81, (byte) length};
        }
        byte[] encoded = new byte[head.length + length];
        System.arraycopy(head, 0, encoded, 0, head.length);
        int at = head.length;
        for (byte[] part : parts) {
            System.arraycopy(part, 0, encoded, at, part.length);
            at += part.length;
        }
        return encoded;
    }

    /** Accepts any server certificate, for {@code --insecure-skip-tls-verify}. */
    private static final class AcceptAllTrustManager extends X509ExtendedTrustManager {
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
