/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * A key that exists while its client lives, with a value that can change. Thread-safe.
 *
 * @see Quorate#registration(String, String)
 */
@API(status = API.Status.STABLE)
public interface Registration extends Subscription {
    /**
     * Replaces the value. The key keeps its lease, and gets this value whenever the client writes it again.
     *
     * @return whether the store has the value now; false if the key is missing at the moment or has been overwritten,
     *     so that the value appears when the registration returns
     * @throws UnknownOutcomeException if the store may have either value; call this again
     * @throws IllegalStateException if the registration has ended
     */
    default boolean set(String value) {
        return set(Arguments.utf8(value, "value"));
    }

    /** Like {@link #set(String)}, for bytes. */
    boolean set(Bytes value);
}
