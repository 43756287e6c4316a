/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Request to delete a range of keys.
 *
 * @param prevKv whether to return the deleted key-value pairs
 */
@API(status = API.Status.STABLE)
public record DeleteRangeRequest(KeyRange range, boolean prevKv) implements RequestOp {

    /**
     * Returns a request that does not return the deleted pairs.
     *
     * @param range keys to delete
     */
    public static DeleteRangeRequest of(KeyRange range) {
        return new DeleteRangeRequest(range, false);
    }
}
