/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.security.CertificateErrors;
import dev.quorate.api.security.PemFiles;
import dev.quorate.api.text.FailureText;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Certificate authorities that are trusted. The JDK builds and validates the path to an authority; this class adds the
 * rules in which Go is stricter than the JDK: authorities expire too, each certificate of a path must allow the purpose
 * of the connection, and signatures with SHA-1 are not accepted. Unlike the trust manager of the JDK, it does not
 * require the key usage of the first certificate to include signatures, nor does Go.
 *
 * <p>Source: Go 1.26, {@code crypto/x509/verify.go}. Immutable.
 *
 * @param unread the end of the message about an unknown authority, with the files that could not be read
 */
record Authorities(List<X509Certificate> trusted, String unread) {
    private static final int SIGNS_CERTIFICATES = 5; // index in X509Certificate.getKeyUsage
    private static final String ANY_PURPOSE = "2.5.29.37.0";

    /**
     * Origin of authorities.
     *
     * @param file empty for those of the platform, which are read once
     */
    record Source(String file, Supplier<Authorities> reader) {
        Authorities read() {
            return reader.get();
        }
    }

    /** Use of a certificate. */
    enum Purpose {
        SERVER("1.3.6.1.5.5.7.3.1"),
        CLIENT("1.3.6.1.5.5.7.3.2");

        private final String id;

        Purpose(String id) {
            this.id = id;
        }
    }

    /**
     * Returns the authorities that the platform trusts. The launchers pass {@code SSL_CERT_FILE} and
     * {@code SSL_CERT_DIR} as properties. As in Go, each adds to the authorities of the system, both together replace
     * them, and a file that cannot be read is no error. A trust store that the user has named always counts.
     */
    static Authorities ofPlatform() throws GeneralSecurityException {
        String file = System.getProperty("quorate.authorities.file", "");
        String folders = System.getProperty("quorate.authorities.folders", "");
        Set<X509Certificate> trusted = new LinkedHashSet<>();
        if (file.isEmpty() || folders.isEmpty() || System.getProperty("javax.net.ssl.trustStore") != null) {
            trusted.addAll(ofJvm());
        }
        Set<String> files = new LinkedHashSet<>(file.isEmpty() ? List.of() : List.of(file));
        StringBuilder unread = new StringBuilder();
        for (String folder : folders.split(":", -1)) {
            File[] entries = new File(folder).listFiles(File::isFile);
            if (entries != null) {
                Arrays.stream(entries).forEach(entry -> files.add(entry.getPath()));
            } else if (!folder.isEmpty()) {
                unread.append("; cannot list the folder " + folder + " of SSL_CERT_DIR");
            }
        }
        Set<Bytes> encoded = new LinkedHashSet<>(); // the folder of a system has each certificate several times
        for (String each : files) {
            try {
                encoded.addAll(PemFiles.encodedCertificates(each, ParsedFiles.read(each)));
            } catch (IOException e) {
                unread.append("; ").append(e.getMessage());
            }
        }
        CertificateFactory factory = CertificateFactory.getInstance("X.509");
        for (Bytes der : encoded) {
            try {
                trusted.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der.toArray())));
            } catch (CertificateException e) {
                unread.append("; ").append(CertificateErrors.unreadable("in SSL_CERT_FILE or SSL_CERT_DIR", e));
            }
        }
        return new Authorities(List.copyOf(trusted), unread.toString());
    }

    private static List<X509Certificate> ofJvm() throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init((KeyStore) null);
        for (TrustManager manager : factory.getTrustManagers()) {
            if (manager instanceof X509TrustManager known) {
                return List.of(known.getAcceptedIssuers());
            }
        }
        throw new GeneralSecurityException("the platform has no trust manager for X.509");
    }

    /**
     * Verifies a certificate.
     *
     * @param chain the certificate, followed by intermediate certificates in any order
     * @param purpose use of the certificate
     * @throws CertificateException if it is not valid, or not signed by a trusted authority
     */
    void verify(X509Certificate[] chain, Purpose purpose) throws CertificateException {
        X509Certificate certificate = chain[0];
        checkPeriod(certificate);
        if (trusted.contains(certificate)) {
            checkPurpose(certificate, purpose);
            return;
        }
        for (X509Certificate each : path(chain, purpose)) {
            checkPurpose(each, purpose);
            String algorithm = each.getSigAlgName().toUpperCase(Locale.ROOT);
            if (algorithm.startsWith("SHA1") || algorithm.startsWith("MD5")) {
                throw new CertificateException(
                        "x509: cannot verify signature: insecure algorithm " + each.getSigAlgName());
            }
        }
    }

    /** Returns why a chain is refused; empty if it is not. */
    String refusal(List<X509Certificate> chain, Purpose purpose) {
        try {
            verify(chain.toArray(X509Certificate[]::new), purpose);
            return "";
        } catch (CertificateException e) {
            return FailureText.of(e);
        }
    }

    private static void checkPeriod(X509Certificate certificate) throws CertificateException {
        try {
            certificate.checkValidity();
        } catch (CertificateExpiredException | CertificateNotYetValidException e) {
            throw new CertificateException(
                    "x509: certificate has expired or is not yet valid: " + certificate.getNotBefore() + " to "
                            + certificate.getNotAfter(),
                    e);
        }
    }

    private static void checkPurpose(X509Certificate certificate, Purpose purpose) throws CertificateException {
        if (!allows(certificate, purpose)) {
            throw new CertificateException("x509: certificate specifies an incompatible key usage");
        }
    }

    private static boolean allows(X509Certificate certificate, Purpose purpose) throws CertificateException {
        @Nullable List<String> purposes = certificate.getExtendedKeyUsage();
        return purposes == null || purposes.contains(purpose.id) || purposes.contains(ANY_PURPOSE);
    }

    /** Returns the certificates from the first one of a chain up to a trusted authority, without the latter. */
    private List<X509Certificate> path(X509Certificate[] chain, Purpose purpose) throws CertificateException {
        Set<TrustAnchor> anchors = new HashSet<>();
        for (X509Certificate authority : trusted) {
            if (canSign(authority) && allows(authority, purpose)) {
                anchors.add(new TrustAnchor(authority, null));
            }
        }
        if (anchors.isEmpty()) {
            throw new CertificateException("x509: certificate signed by unknown authority" + unread);
        }
        try {
            X509CertSelector target = new X509CertSelector();
            target.setCertificate(chain[0]);
            PKIXBuilderParameters parameters = new PKIXBuilderParameters(anchors, target);
            parameters.setRevocationEnabled(false); // see RevocationList
            parameters.addCertStore(
                    CertStore.getInstance("Collection", new CollectionCertStoreParameters(Arrays.asList(chain))));
            PKIXCertPathBuilderResult result = (PKIXCertPathBuilderResult)
                    CertPathBuilder.getInstance("PKIX").build(parameters);
            return result.getCertPath().getCertificates().stream()
                    .map(X509Certificate.class::cast)
                    .toList();
        } catch (GeneralSecurityException e) {
            throw new CertificateException(
                    "x509: certificate signed by unknown authority: " + e.getMessage() + unread, e);
        }
    }

    private static boolean canSign(X509Certificate authority) {
        try {
            authority.checkValidity();
        } catch (CertificateExpiredException | CertificateNotYetValidException e) {
            return false;
        }
        boolean[] usage = authority.getKeyUsage();
        return (authority.getVersion() < 3 || authority.getBasicConstraints() >= 0)
                && (usage == null || usage[SIGNS_CERTIFICATES]);
    }
}
