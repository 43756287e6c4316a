/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.timeline;

import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The random ID of a timeline. Its text is hexadecimal. */
@API(status = API.Status.INTERNAL)
public record TimelineId(long value) {
    public TimelineId {
        if (value == 0) {
            throw new IllegalArgumentException("no timeline has the ID 0");
        }
    }

    /** Returns null unless the text is an ID, in either case and with or without leading zeros. */
    public static @Nullable TimelineId parse(String text) {
        return text.matches("(?!0+$)\\p{XDigit}{1,16}") ? new TimelineId(Long.parseUnsignedLong(text, 16)) : null;
    }

    @Override
    public String toString() {
        return Long.toHexString(value);
    }
}
