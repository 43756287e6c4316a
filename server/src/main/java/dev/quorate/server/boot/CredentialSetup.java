/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.security.CredentialProvider;
import dev.quorate.api.security.TokenSigner;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.Credentials;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Finds password hasher and token signer on the class path, and reads the signing keys.
 *
 * <p>Source: etcd v3.7.1, {@code NewTokenProvider} in {@code server/auth/store.go}; the messages are those of etcd.
 */
final class CredentialSetup {
    private static final Logger LOG = Logs.of(CredentialSetup.class);
    private static final String INVALID = "auth: invalid auth options";

    private CredentialSetup() {}

    /** Refuses each login with a password, and each token. */
    private static final class NoTokens implements TokenSigner {
        @Override
        public String sign(Content content, long nowMillis) {
            throw EtcdError.AUTH_FAILED.exception();
        }

        @Override
        public @Nullable Content verify(String token, long nowMillis) {
            return null;
        }
    }

    /**
     * Returns password hasher and token signer.
     *
     * @param executor runs password hashes
     * @return null if the class path has no implementation, so that users cannot log in with passwords
     * @throws BootException if the configured tokens are not available
     */
    static @Nullable Credentials load(MemberConfig config, Executor executor, Adapters adapters) {
        if (config.bcryptCost() != config.get(Flags.BCRYPT_COST)) {
            LOG.atWarn()
                    .addKeyValue("min-cost", 4)
                    .addKeyValue("max-cost", 31)
                    .addKeyValue("default-cost", config.bcryptCost())
                    .addKeyValue("given-cost", config.get(Flags.BCRYPT_COST))
                    .log("use default bcrypt cost instead of the invalid given cost");
        }
        CredentialProvider provider = adapters.first(CredentialProvider.class).orElse(null);
        try {
            TokenSigner signer = signer(config, provider);
            return provider == null ? null : new Credentials(provider.passwords(), executor, signer);
        } catch (IOException e) {
            LOG.atWarn().addKeyValue("error", FailureText.of(e)).log("failed to create token provider");
            throw new BootException(FailureText.of(e), e);
        }
    }

    /** Tokens matter only if a client can send one. */
    static void warnAboutTokens(MemberConfig config) {
        if (config.tokenType().equals("simple") && config.servesClients()) {
            LOG.warn("simple token is not cryptographically signed");
        }
    }

    private static @Nullable TokenSigner signer(MemberConfig config, @Nullable CredentialProvider provider)
            throws IOException {
        Map<String, String> options = options(config.get(Flags.AUTH_TOKEN));
        String type = config.tokenType();
        if (type.equals("simple")) {
            return null;
        } else if (type.isEmpty()) {
            return new NoTokens();
        } else if (!type.equals("jwt")) {
            LOG.atWarn().addKeyValue("type", type).log("unknown token type");
            throw new IOException(INVALID);
        } else if (provider == null) {
            throw new IOException("no credential provider is on the class path: add quorate-security");
        }
        return provider.signer(options);
    }

    private static Map<String, String> options(String token) throws IOException {
        Map<String, String> options = new HashMap<>();
        String[] parts = token.split(",", -1);
        for (int i = 1; i < parts.length; i++) {
            String[] pair = parts[i].split("=", -1);
            if (pair.length != 2 || options.putIfAbsent(pair[0], pair[1]) != null) {
                LOG.atError().addKeyValue("option", token).log("invalid token option");
                throw new IOException(INVALID);
            }
        }
        return options;
    }
}
