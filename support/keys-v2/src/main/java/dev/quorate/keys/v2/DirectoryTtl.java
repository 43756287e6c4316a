/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.keys.v2;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyValue;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * TTL of a directory, the value of its marker. It is not read from the lease, because a directory keeps its lease when
 * its TTL is renewed.
 *
 * @param seconds time for which the lease was granted
 * @param expiration end of the TTL
 */
record DirectoryTtl(long seconds, Instant expiration) {
    private static final Pattern VALUE = Pattern.compile("(\\d{1,18}) (\\d{1,18})");

    static Bytes encode(long seconds, long nowMillis) {
        return Bytes.utf8(seconds + " " + (nowMillis + seconds * 1000));
    }

    /** Parses the value of a marker. Returns null if the directory has no TTL. */
    static @Nullable DirectoryTtl of(@Nullable KeyValue marker) {
        if (marker == null || marker.lease() == 0) {
            return null;
        }
        Matcher value = VALUE.matcher(marker.value().toUtf8());
        return value.matches()
                ? new DirectoryTtl(Long.parseLong(value.group(1)), Instant.ofEpochMilli(Long.parseLong(value.group(2))))
                : null; // the lease is that of a directory above
    }
}
