/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Operation of a transaction. */
@API(status = API.Status.STABLE)
public sealed interface RequestOp permits RangeRequest, PutRequest, DeleteRangeRequest, TxnRequest, EmptyOp {}
