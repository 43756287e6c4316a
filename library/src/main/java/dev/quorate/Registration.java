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

    /**
     * Calls a listener whenever this registration has written its key again, after the key had expired or was deleted.
     * Other clients may have seen this process as dead in between. If that has already happened, the listener is called
     * once for it, so no lapse since the start of the registration goes unnoticed.
     *
     * @param listener runs by the rules of {@link Quorate#followConnection}
     * @return ends with the registration at the latest
     */
    Subscription onReturn(Runnable listener);
}
