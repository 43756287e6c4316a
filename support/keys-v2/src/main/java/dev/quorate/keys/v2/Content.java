/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * New content of a node. Immutable.
 *
 * @param value content of a file
 * @param directory whether to create a directory; updates ignore it
 * @param ttlSeconds time until the node is deleted; null for none
 * @param refresh whether to keep the value and to change only the TTL, without an event for watchers
 */
@API(status = API.Status.INTERNAL)
public record Content(
        Bytes value, boolean directory, @Nullable Long ttlSeconds, boolean refresh) {
    /** Returns a file without a TTL. */
    public static Content of(Bytes value) {
        return new Content(value, false, null, false);
    }
}
