/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.TxnResponse;
import org.jspecify.annotations.Nullable;

/**
 * Change of a node in one transaction. If the conditions of the transaction fail, {@link #next} throws the reason or
 * returns a write for the actual state.
 */
interface Write {
    /** Returns the changed node. */
    NodePath path();

    /** Returns the transaction. */
    TxnRequest request(Surroundings above);

    /** Returns the event of an executed transaction; null if its conditions did not hold and nothing was changed. */
    default @Nullable KeyEvent result(TxnResponse response) {
        return response.succeeded() ? event(response, response.header().revision()) : null;
    }

    /**
     * Returns the event of a transaction that has succeeded at a revision; null if its nested conditions did not hold.
     */
    @Nullable
    KeyEvent event(TxnResponse response, long revision);

    /**
     * Returns the write to try next, after this one has changed nothing.
     *
     * @param place current state of the path
     * @throws KeyException if the request cannot succeed
     */
    Write next(Place place);
}
