/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.security;

import dev.quorate.api.platform.DurationText;
import dev.quorate.logging.Logs;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;

/**
 * Options of {@code --auth-token=jwt,…}.
 *
 * <p>Source: etcd v3.7.1, {@code server/auth/options.go} and {@code jwt.go}; the messages are those of etcd.
 *
 * @param algorithm signature algorithm, by its name in the header of a token
 * @param ttl lifetime of new tokens
 */
record JwtOptions(String algorithm, JwtKeys keys, Duration ttl) {
    private static final Logger LOG = Logs.of(JwtOptions.class);
    private static final Set<String> KNOWN = Set.of("sign-method", "pub-key", "priv-key", "ttl");
    private static final Set<String> ALGORITHMS = Set.of(
            "HS256", "HS384", "HS512", "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512",
            "EdDSA", "none");

    static JwtOptions parse(Map<String, String> options) throws IOException {
        Duration ttl;
        byte[] publicKey;
        byte[] privateKey;
        String algorithm = options.getOrDefault("sign-method", "");
        try {
            ttl = ttl(options.getOrDefault("ttl", ""));
            publicKey = PemKeys.read(options.getOrDefault("pub-key", ""));
            privateKey = PemKeys.read(options.getOrDefault("priv-key", ""));
            if (!ALGORITHMS.contains(algorithm)) {
                throw new IOException("auth: invalid auth signature method");
            }
        } catch (IOException e) {
            LOG.atError().addKeyValue("error", e.getMessage()).log("problem loading JWT options");
            throw new IOException("auth: invalid auth options", e);
        }
        Set<String> unknown = new TreeSet<>(options.keySet());
        unknown.removeAll(KNOWN);
        if (!unknown.isEmpty()) {
            LOG.atWarn().addKeyValue("keys", unknown).log("unknown JWT options");
        }
        return new JwtOptions(algorithm, JwtKeys.of(algorithm, privateKey, publicKey), ttl);
    }

    private static Duration ttl(String text) throws IOException {
        try {
            return text.isEmpty() ? Duration.ofMinutes(5) : DurationText.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
