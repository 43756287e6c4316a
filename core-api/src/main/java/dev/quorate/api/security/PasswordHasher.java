/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Hashes passwords with bcrypt. Thread-safe. Each call needs milliseconds to seconds of CPU time, so callers should run
 * it on a dedicated pool.
 */
@API(status = API.Status.STABLE)
public interface PasswordHasher {
    /** Longest password that bcrypt accepts, in bytes. */
    int PASSWORD_BYTES_MAX = 72;

    /**
     * Hashes a password with a new random salt.
     *
     * @param password the password, at most {@value #PASSWORD_BYTES_MAX} bytes
     * @param cost binary logarithm of the number of rounds, from 4 to 31
     * @return the hash in ASCII, with its salt and cost: {@code $2a$10$…}
     * @throws IllegalArgumentException if the password or the cost is out of bounds
     */
    Bytes hash(Bytes password, int cost);

    /**
     * Returns whether a hash was made from a password.
     *
     * @param password the password, of any length
     * @param hash a result of {@link #hash}, also of another bcrypt implementation
     * @return false if it was made from another password, or is not a bcrypt hash
     */
    boolean matches(Bytes password, Bytes hash);
}
