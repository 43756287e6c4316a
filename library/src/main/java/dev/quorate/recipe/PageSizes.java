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

    private static final long PAGE_BYTES = 2 << 20;

    private PageSizes() {}

    /** Returns the number of keys to request after a full page. */
    public static int after(List<KeyValue> page) {
        long bytes = page.stream()
                .mapToLong(each -> each.key().length() + each.value().length())
                .sum();
        return (int) Math.max(
                1, Math.min(Math.min(page.size() * 8L, KEYS_MAX), PAGE_BYTES * page.size() / Math.max(1, bytes)));
    }
}
