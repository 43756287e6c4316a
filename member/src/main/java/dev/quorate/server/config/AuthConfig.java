/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.time.Duration;
import org.apiguardian.api.API;

/**
 * Tokens, passwords and the audit log. Immutable.
 *
 * @param token kind of tokens and its options: {@code simple}, or {@code jwt,} followed by pairs such as
 *     {@code sign-method=RS256}; if empty, no user can log in with a password
 * @param simpleTokenTtl validity of a simple token after its last use; zero or less for 5 minutes
 * @param bcryptCost binary logarithm of the rounds of a password hash, from 4 to 31; otherwise 10 is used
 * @param auditLog file for the audit log, or {@code stdout}; empty for no audit log
 */
@API(status = API.Status.STABLE)
public record AuthConfig(String token, Duration simpleTokenTtl, int bcryptCost, String auditLog) {
    /** Defaults of etcd, without an audit log. */
    public static final AuthConfig DEFAULTS = new AuthConfig("simple", Duration.ofMinutes(5), 10, "");

    private static final int BCRYPT_COST_MIN = 4;
    private static final int BCRYPT_COST_MAX = 31;

    /** Replaces a TTL of zero or less by the default. */
    public AuthConfig {
        simpleTokenTtl = simpleTokenTtl.toSeconds() > 0 ? simpleTokenTtl : Duration.ofMinutes(5);
    }

    /**
     * Returns the kind of tokens.
     *
     * @return {@link #token} without its options
     */
    public String tokenType() {
        return token.split(",", 2)[0];
    }

    /**
     * Returns whether bcrypt supports the cost.
     *
     * @return false if the default is used instead
     */
    public boolean isBcryptCostValid() {
        return bcryptCost >= BCRYPT_COST_MIN && bcryptCost <= BCRYPT_COST_MAX;
    }

    /**
     * Returns a copy with another value of {@link #token}.
     *
     * @param value kind of tokens and its options
     */
    public AuthConfig withToken(String value) {
        return new AuthConfig(value, simpleTokenTtl, bcryptCost, auditLog);
    }

    /**
     * Returns a copy with another value of {@link #simpleTokenTtl}.
     *
     * @param value validity of a simple token after its last use
     */
    public AuthConfig withSimpleTokenTtl(Duration value) {
        return new AuthConfig(token, value, bcryptCost, auditLog);
    }

    /**
     * Returns a copy with another value of {@link #bcryptCost}.
     *
     * @param value binary logarithm of the rounds of a password hash
     */
    public AuthConfig withBcryptCost(int value) {
        return new AuthConfig(token, simpleTokenTtl, value, auditLog);
    }

    /**
     * Returns a copy with another value of {@link #auditLog}.
     *
     * @param value file for the audit log, or {@code stdout}; empty for no audit log
     */
    public AuthConfig withAuditLog(String value) {
        return new AuthConfig(token, simpleTokenTtl, bcryptCost, value);
    }
}
