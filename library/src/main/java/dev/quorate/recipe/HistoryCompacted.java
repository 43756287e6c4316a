/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import org.apiguardian.api.API;

/** Failure of a {@link ChangeFeed} whose next revision is compacted. */
@API(status = API.Status.INTERNAL)
public final class HistoryCompacted extends RuntimeException {
    private static final long serialVersionUID = 1L;

    HistoryCompacted(long revision, long compactRevision) {
        super(
                "the watch needs revision " + revision + ", but the history begins at " + compactRevision,
                null,
                false,
                false);
    }
}
