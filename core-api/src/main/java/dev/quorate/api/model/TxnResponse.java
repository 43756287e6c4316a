/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Response to a transaction.
 *
 * @param succeeded whether all conditions held
 * @param responses responses to the executed operations, in their order
 */
@API(status = API.Status.STABLE)
public record TxnResponse(ResponseHeader header, boolean succeeded, List<ResponseOp> responses) implements ResponseOp {
    /** Copies the list. */
    public TxnResponse {
        responses = List.copyOf(responses);
    }
}
