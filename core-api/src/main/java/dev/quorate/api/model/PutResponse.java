/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Response to a put.
 *
 * @param prevKv previous key-value pair; null if it did not exist or was not requested
 */
@API(status = API.Status.STABLE)
public record PutResponse(ResponseHeader header, @Nullable KeyValue prevKv) implements ResponseOp {}
