/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Response to a range request.
 *
 * @param kvs key-value pairs in the requested order
 * @param more whether the range has more keys than the limit
 * @param count number of keys in the range, regardless of the limit and of revision bounds
 */
@API(status = API.Status.STABLE)
public record RangeResponse(ResponseHeader header, KeyValues kvs, boolean more, long count) implements ResponseOp {}
