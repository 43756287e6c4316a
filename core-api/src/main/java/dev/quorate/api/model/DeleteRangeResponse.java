/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Response to a deletion.
 *
 * @param deleted number of deleted keys
 * @param prevKvs deleted pairs in key order; empty unless requested
 */
@API(status = API.Status.STABLE)
public record DeleteRangeResponse(ResponseHeader header, long deleted, KeyValues prevKvs) implements ResponseOp {}
