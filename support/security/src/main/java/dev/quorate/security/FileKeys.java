/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.logging.Logs;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.NoSuchFileException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Key manager with one certificate, which is read from its files for each handshake. While the files are invalid,
 * handshakes fail, as in etcd. Thread-safe.
 *
 * <p>A handshake first requests an alias and then its key and its certificates. Each version of the files has an alias
 * of its own, so that they belong together even if the files change in between.
 */
final class FileKeys extends X509ExtendedKeyManager {
    private static final Logger LOG = Logs.of(FileKeys.class);

    /** A version of the files. */
    private record Version(String alias, Identity identity) {}

    private final String certFile;
    private final String keyFile;
    private final String owner;
    private final boolean selfSigned;
    private final ParsedFiles<Version> files;
    private final AtomicInteger readVersions = new AtomicInteger();
    private volatile List<Version> versions = List.of(); // latest first, at most two
    private volatile String reportedFailure = "";

    /**
     * Creates a key manager.
     *
     * @param certFile certificate with its intermediate certificates; empty for a client without one
     * @param keyFile private key
     * @param owner owner of the certificate, for log messages
     * @param selfSigned whether {@link SelfSigned} has made the files
     */
    FileKeys(String certFile, String keyFile, String owner, boolean selfSigned) {
        this.certFile = certFile;
        this.keyFile = keyFile;
        this.owner = owner;
        this.selfSigned = selfSigned;
        files = new ParsedFiles<>(
                List.of(certFile, keyFile),
                ReadLimit.CERTIFICATES_AND_KEYS,
                contents -> new Version(
                        Integer.toString(readVersions.incrementAndGet()),
                        Identity.parse(certFile, contents.get(0), contents.get(1))));
    }

    /**
     * Checks the files before the first connection.
     *
     * @throws IOException if a file is missing or malformed, or if key and certificate do not match
     */
    void verify() throws IOException {
        remember(files.get());
    }

    String certFile() {
        return certFile;
    }

    Authorities.Purpose purpose() {
        return owner.equals("client") ? Authorities.Purpose.CLIENT : Authorities.Purpose.SERVER;
    }

    boolean isSelfSigned() {
        return selfSigned;
    }

    /** Returns why the last reading of the files has failed; empty if it has not. */
    String failure() {
        return reportedFailure;
    }

    /** Returns how an operator renews the certificate. */
    String renewal() {
        return selfSigned
                ? "delete the file and restart, which creates a new one"
                : "replace the certificate and its key";
    }

    /** Reads the files, and returns their certificates, or the last valid ones. */
    List<X509Certificate> lastValidChain() {
        current();
        return versions.isEmpty() ? List.of() : versions.get(0).identity.chain();
    }

    /** Returns the current version of the files; null if there are none or if they are invalid. */
    private @Nullable Version current() {
        if (certFile.isEmpty()) {
            return null;
        }
        try {
            Version version = files.get();
            reportedFailure = "";
            return remember(version);
        } catch (IOException e) {
            String failure = FailureText.of(e);
            if (!failure.equals(reportedFailure)) {
                reportedFailure = failure;
                LOG.atWarn()
                        .addKeyValue("cert-file", certFile)
                        .addKeyValue("key-file", keyFile)
                        .addKeyValue("error", failure)
                        .log(
                                e.getCause() instanceof NoSuchFileException
                                        ? "failed to find " + owner + " cert files"
                                        : "failed to create " + owner + " certificate");
            }
            return null;
        }
    }

    /** Keeps the version and the one before it, because handshakes may be using it. */
    private synchronized Version remember(Version current) {
        List<Version> known = versions;
        if (known.isEmpty() || !known.get(0).alias.equals(current.alias)) {
            versions =
                    Stream.concat(Stream.of(current), known.stream()).limit(2).toList();
        }
        return current;
    }

    private @Nullable Identity named(String alias) {
        for (Version version : versions) {
            if (version.alias.equals(alias)) {
                return version.identity;
            }
        }
        return null;
    }

    /** The authorities that a server names are ignored, as in etcd. */
    private @Nullable String choose(String... keyTypes) {
        Version version = current();
        return version != null && Stream.of(keyTypes).anyMatch(version.identity::isOfType) ? version.alias : null;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        return choose(keyType);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
            String[] keyTypes, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        return choose(keyTypes);
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return choose(keyType);
    }

    @Override
    public @Nullable String chooseClientAlias(
            String[] keyTypes, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return choose(keyTypes);
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
        String alias = choose(keyType);
        return alias == null ? null : new String[] {alias};
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
        return getServerAliases(keyType, issuers);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        Identity identity = named(alias);
        return identity == null ? null : identity.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
        Identity identity = named(alias);
        return identity == null ? null : identity.key();
    }
}
