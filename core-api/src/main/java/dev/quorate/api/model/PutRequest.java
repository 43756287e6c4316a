/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Request to store a value.
 *
 * @param lease lease to attach the key to; 0 for none
 * @param prevKv whether to return the previous key-value pair
 * @param ignoreValue whether to keep the current value
 * @param ignoreLease whether to keep the current lease
 */
@API(status = API.Status.STABLE)
public record PutRequest(Bytes key, Bytes value, long lease, boolean prevKv, boolean ignoreValue, boolean ignoreLease)
        implements RequestOp {

    /** Returns a request without lease and options. */
    public static PutRequest of(Bytes key, Bytes value) {
        return new PutRequest(key, value, 0, false, false, false);
    }

    /** Returns a copy with another lease. */
    public PutRequest withLease(long id) {
        return new PutRequest(key, value, id, prevKv, ignoreValue, ignoreLease);
    }

    /** Returns a copy that requests the previous key-value pair. */
    public PutRequest withPrevKv() {
        return new PutRequest(key, value, lease, true, ignoreValue, ignoreLease);
    }
}
