/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Transaction: executes one of two lists of operations atomically.
 *
 * @param compares conditions
 * @param success operations to execute if all conditions hold
 * @param failure operations to execute otherwise
 */
@API(status = API.Status.STABLE)
public record TxnRequest(List<Compare> compares, List<RequestOp> success, List<RequestOp> failure)
        implements RequestOp {
    /** Copies the lists. */
    public TxnRequest {
        compares = List.copyOf(compares);
        success = List.copyOf(success);
        failure = List.copyOf(failure);
    }
}
