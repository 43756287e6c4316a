/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import dev.quorate.api.model.KeyValue;
import java.util.List;
import org.apiguardian.api.API;

/** Sizes of the pages of a list. A server counts all remaining keys for each page, so pages should be few. */
@API(status = API.Status.INTERNAL)
public final class PageSizes {
    /** Number of keys in the first page. */
    public static final int FIRST_KEYS = 32;

    /** Largest number of keys in a page. */
    public static final int KEYS_MAX = 10_000;

    private static final long BYTES_MIN = 256 << 10;
    private static final long BYTES_MAX = 2 << 20;

    /** A page must arrive well within the time limit of a call, also over a slow link. */
    private static final double PAGE_NANOS = 2e9;

    private PageSizes() {}

    /** Returns the number of keys to request after a full page, whose call has taken the given time. */
    public static int after(List<KeyValue> page, long nanos) {
        long bytes = page.stream()
                .mapToLong(each -> each.key().length() + each.value().length())
                .sum();
        long wanted = Math.clamp((long) (bytes * PAGE_NANOS / Math.max(1, nanos)), BYTES_MIN, BYTES_MAX);
        return (int) Math.max(
                1, Math.min(Math.min(page.size() * 8L, KEYS_MAX), wanted * page.size() / Math.max(1, bytes)));
    }
}
