/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import dev.quorate.api.platform.Adapters;
import dev.quorate.api.security.PemFiles;
import dev.quorate.api.security.TlsProvider;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.api.text.Utf8Text;
import dev.quorate.raft.spi.SharedLogException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.PasswordCallback;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.postgresql.core.SocketFactoryFactory;
import org.postgresql.jdbc.SslMode;
import org.postgresql.ssl.LazyKeyManager;
import org.postgresql.ssl.NonValidatingFactory;
import org.postgresql.ssl.PKCS12KeyManager;
import org.postgresql.ssl.WrappedFactory;
import org.postgresql.util.PSQLException;

/**
 * Reads keys and CAs in Quorate's formats and in the driver's. The driver creates one factory for each connection, and
 * checks the host name itself. An unusable file causes a {@link SharedLogException}, which the driver may wrap.
 */
@API(status = API.Status.INTERNAL)
public final class TlsSockets extends WrappedFactory {
    static final String MINIMUM = "ssl_min_protocol_version";

    /** The parameter that names another factory, whose sockets this one only restricts to TLS 1.3. */
    static final String INNER = "quorate.sslfactory";

    private static final String ALIAS = "user"; // which the driver requires in PKCS #12

    private final boolean restricts;

    /** Called by the driver, with the parameters that {@link TlsParameters} has completed. */
    public TlsSockets(Properties parameters) throws GeneralSecurityException, IOException, PSQLException {
        restricts = parameters.getProperty(INNER) != null;
        if (restricts) {
            Properties inner = (Properties) parameters.clone();
            inner.put("sslfactory", inner.remove(INNER));
            factory = SocketFactoryFactory.getSslSocketFactory(inner);
        } else {
            factory = context(parameters).getSocketFactory();
        }
    }

    @Override
    public Socket createSocket(Socket plain, String host, int port, boolean autoClose) throws IOException {
        SSLSocket socket = (SSLSocket) super.createSocket(plain, host, port, autoClose);
        if (restricts) {
            socket.setEnabledProtocols(new String[] {"TLSv1.3"});
        }
        return socket;
    }

    private static SSLContext context(Properties parameters)
            throws GeneralSecurityException, IOException, PSQLException {
        String authorities = parameters.getProperty("sslrootcert", "");
        boolean system = authorities.equals("system");
        TrustManager[] trust = null; // the JVM's
        if (!SslMode.of(parameters).verifyCertificate()) {
            trust = new TrustManager[] {new NonValidatingFactory.NonValidatingTM()};
        } else if (!system) {
            trust = trusting(certificates("sslrootcert", authorities));
        } else if (TlsParameters.launcherNamesAuthorities()) {
            TlsProvider provider = Adapters.INSTALLED.first(TlsProvider.class).orElseThrow();
            trust = trusting(provider.loadClient(TlsSettings.NONE).trust().getAcceptedIssuers());
        }
        KeyManager[] keys = null;
        String store = System.getProperty("javax.net.ssl.keyStore", "");
        if (parameters.getProperty("sslkey") != null) {
            char[] password = parameters.getProperty("sslpassword", "").toCharArray();
            keys = new KeyManager[] {
                new ClientKey(
                        parameters.getProperty("sslcert"),
                        parameters.getProperty("sslkey"),
                        asked -> ((PasswordCallback) asked[0]).setPassword(password))
            };
        } else if (system && Files.isRegularFile(Path.of(store))) {
            char[] password =
                    System.getProperty("javax.net.ssl.keyStorePassword", "").toCharArray();
            KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            managers.init(KeyStore.getInstance(Path.of(store).toFile(), password), password);
            keys = managers.getKeyManagers();
        }
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys, trust, null);
        return context;
    }

    private static TrustManager[] trusting(X509Certificate... authorities) throws GeneralSecurityException {
        var rules = new PKIXBuilderParameters(
                Stream.of(authorities).map(each -> new TrustAnchor(each, null)).collect(Collectors.toSet()), null);
        rules.setRevocationEnabled(Boolean.getBoolean("com.sun.net.ssl.checkRevocation"));
        TrustManagerFactory managers = TrustManagerFactory.getInstance("PKIX");
        managers.init(new CertPathTrustManagerParameters(rules));
        return managers.getTrustManagers();
    }

    private static X509Certificate[] certificates(String parameter, String file) {
        try {
            byte[] content = read(file);
            X509Certificate[] found = PemFiles.certificates(file, content).toArray(X509Certificate[]::new);
            if (found.length == 0) { // the driver also reads PKCS #7
                found = CertificateFactory.getInstance("X.509")
                        .generateCertificates(new ByteArrayInputStream(
                                Utf8Text.decode(content).getBytes(StandardCharsets.UTF_8)))
                        .toArray(found);
            }
            if (found.length == 0) {
                throw new IOException("it has no certificate");
            }
            return found;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw unusable(parameter, file, e, "plain certificates in PEM or DER, as \"openssl x509\" writes them");
        }
    }

    private static byte[] read(String file) throws IOException {
        return ReadLimit.CERTIFICATES_AND_KEYS.readAndClose(Files.newInputStream(Path.of(file)));
    }

    private static SharedLogException unusable(String parameter, String file, Exception cause, String content) {
        return new SharedLogException(
                SharedLogException.Kind.REJECTED,
                "cannot use " + parameter + "=" + file + ": " + FailureText.of(cause),
                "let " + parameter + " name a readable file with " + content);
    }

    /** Like the driver's key managers, reads its files only if the server asks for a certificate. */
    private static final class ClientKey extends LazyKeyManager {
        private final @Nullable String certificateFile;
        private final String keyFile;
        private final @Nullable PKCS12KeyManager store;

        ClientKey(@Nullable String certificateFile, String keyFile, CallbackHandler password) throws PSQLException {
            super(certificateFile, keyFile, password, false);
            this.certificateFile = certificateFile;
            this.keyFile = keyFile;
            store = keyFile.matches("(?i).*\\.(p12|pfx)") ? new PKCS12KeyManager(keyFile, password) : null;
        }

        /** The JDK checks the key's type. The driver would take that type from the last certificate of the chain. */
        @Override
        public @Nullable String chooseClientAlias(
                String[] types, Principal @Nullable [] issuers, @Nullable Socket socket) {
            List<Principal> accepted = issuers == null ? List.of() : List.of(issuers);
            boolean fits = Stream.of(getCertificateChain(ALIAS))
                    .anyMatch(each -> accepted.isEmpty() || accepted.contains(each.getIssuerX500Principal()));
            return fits ? ALIAS : null;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            if (store == null) {
                return certificateFile == null ? new X509Certificate[0] : certificates("sslcert", certificateFile);
            }
            try {
                X509Certificate[] chain = store.getCertificateChain(alias);
                store.throwKeyManagerException();
                return Objects.requireNonNullElse(chain, new X509Certificate[0]);
            } catch (PSQLException e) {
                throw unusable("sslkey", keyFile, e, "a key in PKCS #12, and check sslpassword");
            }
        }

        @Override
        public @Nullable PrivateKey getPrivateKey(String alias) {
            if (store != null) {
                return store.getPrivateKey(alias);
            }
            try {
                var certified = getCertificateChain(alias)[0].getPublicKey();
                byte[] content = read(keyFile);
                boolean der = content.length > 0 && content[0] == 0x30;
                PrivateKey key = der ? super.getPrivateKey(alias) : PemFiles.key(content, certified);
                throwKeyManagerException();
                if (key == null || !PemFiles.belongsTo(key, certified)) {
                    throw new IOException("it is not the key of the first certificate in " + certificateFile);
                }
                return key;
            } catch (IOException | PSQLException e) {
                throw unusable(
                        "sslkey",
                        keyFile,
                        e,
                        "the key of sslcert. A key in PEM cannot have an sslpassword; \"openssl pkey -in OLD -out NEW\" decrypts and converts a key");
            }
        }
    }
}
