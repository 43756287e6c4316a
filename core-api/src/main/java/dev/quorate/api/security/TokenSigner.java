/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Signs and verifies tokens that name a user: JSON Web Tokens with the claims of etcd. Thread-safe. */
@API(status = API.Status.STABLE)
public interface TokenSigner {
    /**
     * Creates a token.
     *
     * @param content user and revision that the token states
     * @param nowMillis start of its validity, in milliseconds since 1970-01-01 UTC
     * @throws dev.quorate.api.error.EtcdException with {@code TOKEN_VERIFY_ONLY} if there is no private key
     */
    String sign(Content content, long nowMillis);

    /**
     * Verifies signature, algorithm and expiry of a token.
     *
     * @param token the token of a request; may have any content
     * @param nowMillis current time, in milliseconds since 1970-01-01 UTC
     * @return user and revision that the token states; null if it is not valid
     */
    @Nullable
    Content verify(String token, long nowMillis);

    /** Returns a text that differs if two signers differ in algorithm, public key or TTL. It reveals no secret. */
    @API(status = API.Status.INTERNAL)
    default String describe() {
        return "";
    }

    /**
     * Content of a token.
     *
     * @param user name of the user
     * @param revision auth revision at which the user has logged in
     */
    record Content(String user, long revision) {}
}
