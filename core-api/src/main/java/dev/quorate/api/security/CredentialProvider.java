/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import java.io.IOException;
import java.util.Map;
import org.apiguardian.api.API;

/** Password hashing and token signing. Found by {@link java.util.ServiceLoader}. Thread-safe. */
@API(status = API.Status.STABLE)
public interface CredentialProvider {
    /** Returns the hasher for passwords. */
    PasswordHasher passwords();

    /**
     * Creates a signer with the options of {@code --auth-token=jwt,…}. Blocks on disk access.
     *
     * @param options {@code sign-method}, {@code pub-key}, {@code priv-key}, {@code ttl}; others are ignored with a
     *     warning
     * @throws IOException if an option or a key file is missing or malformed. The message is meant for operators and
     *     contains no part of a key
     */
    TokenSigner signer(Map<String, String> options) throws IOException;
}
