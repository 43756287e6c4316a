/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Change of a key.
 *
 * @param kv key-value pair after the change; for a deletion only key and mod revision are set
 * @param prevKv pair before the change; null if it did not exist, was not requested, or is compacted
 */
@API(status = API.Status.STABLE)
public record Event(EventType type, KeyValue kv, @Nullable KeyValue prevKv) {}
