/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Request to create a watcher.
 *
 * @param range keys to watch; an empty key stands for one zero byte
 * @param startRevision first revision to report, inclusive; 0 for changes from now on
 * @param progressNotify whether to send progress notifications while there are no events
 * @param filters events to omit
 * @param prevKv whether events include the previous key-value pair
 * @param watchId requested watcher id; 0 lets the server choose one
 * @param fragment whether to split large responses
 */
@API(status = API.Status.STABLE)
public record WatchCreateRequest(
        KeyRange range,
        long startRevision,
        boolean progressNotify,
        List<WatchFilter> filters,
        boolean prevKv,
        long watchId,
        boolean fragment)
        implements WatchRequest {
    /** Copies the list. */
    public WatchCreateRequest {
        filters = List.copyOf(filters);
    }

    /**
     * Returns a request for all changes of a range from now on.
     *
     * @param range keys to watch
     */
    public static WatchCreateRequest of(KeyRange range) {
        return new WatchCreateRequest(range, 0, false, List.of(), false, 0, false);
    }

    /**
     * Returns a copy with another start revision.
     *
     * @param revision first revision to report, inclusive
     */
    public WatchCreateRequest from(long revision) {
        return new WatchCreateRequest(range, revision, progressNotify, filters, prevKv, watchId, fragment);
    }
}
