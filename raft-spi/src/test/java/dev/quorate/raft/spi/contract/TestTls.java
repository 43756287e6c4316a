/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import dev.quorate.raft.spi.PeerTls;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Creates certificates with the JDK's keytool. */
final class TestTls {
    private static final char[] PASSWORD = "password".toCharArray();

    private TestTls() {}

    /** Creates a self-signed certificate. Both sides require the peer to present the same one. */
    static PeerTls create(Path folder, String subjectAlternativeName) {
        return create(folder, subjectAlternativeName, null);
    }

    /** Creates a self-signed certificate. The trust manager, if not null, checks the peer instead. */
    static PeerTls create(Path folder, String subjectAlternativeName, @Nullable TrustManager trustManager) {
        try {
            Path file = Files.createTempFile(folder, "keys", ".p12");
            Files.delete(file);
            Process keytool = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "keytool")
                                    .toString(),
                            "-J-XX:TieredStopAtLevel=1",
                            "-J-Dkeystore.pkcs12.keyPbeIterationCount=1",
                            "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
                            "-J-Dkeystore.pkcs12.macIterationCount=1",
                            "-genkeypair",
                            "-alias",
                            "peer",
                            "-keyalg",
                            "EC",
                            "-dname",
                            "CN=peer",
                            "-ext",
                            "SAN=" + subjectAlternativeName,
                            "-storetype",
                            "PKCS12",
                            "-keystore",
                            file.toString(),
                            "-storepass",
                            "password")
                    .redirectErrorStream(true)
                    .start();
            if (keytool.waitFor() != 0) {
                String output = new String(keytool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
                throw new AssertionError("keytool failed: " + output);
            }
            return load(file, trustManager);
        } catch (IOException | GeneralSecurityException e) {
            throw new AssertionError(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private static PeerTls load(Path file, @Nullable TrustManager trustManager)
            throws IOException, GeneralSecurityException {
        KeyStore keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(file)) {
            keys.load(in, PASSWORD);
        }
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        trusted.setCertificateEntry("peer", keys.getCertificate("peer"));
        KeyManagerFactory keyManagers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keyManagers.init(keys, PASSWORD);
        TrustManagerFactory trustManagers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trustManagers.init(trusted);
        TrustManager[] trust =
                trustManager == null ? trustManagers.getTrustManagers() : new TrustManager[] {trustManager};
        Supplier<SSLContext> contexts = () -> context(keyManagers.getKeyManagers(), trust);
        return new PeerTls(
                contexts,
                contexts,
                true,
                List.of("TLSv1.3", "TLSv1.2"),
                List.of("TLS_AES_128_GCM_SHA256", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"));
    }

    private static SSLContext context(KeyManager[] keys, TrustManager... trust) {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys, trust, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }
}
