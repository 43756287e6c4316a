/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import org.apiguardian.api.API;

/** Failure of a {@link ChangeFeed} whose store no longer has the history that it has followed. */
@API(status = API.Status.INTERNAL)
public final class HistoryReplaced extends RuntimeException {
    private static final long serialVersionUID = 1L;

    HistoryReplaced(String sign) {
        super("the store was restored or replaced (" + sign + ")", null, false, false);
    }
}
