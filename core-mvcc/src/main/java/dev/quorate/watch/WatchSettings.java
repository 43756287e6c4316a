/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import org.apiguardian.api.API;

/**
 * Limits and intervals of watches.
 *
 * @param queueBytesMax maximum size of the pending responses of a stream; a single response may exceed it
 * @param fragmentBytes size from which on a response is split, for watchers that request fragments; in etcd the request
 *     size limit plus 512 KiB
 * @param batchRevisionsMax maximum number of revisions in a response
 * @param joinFromResponses number of pending responses of a stream from which on revisions are joined
 * @param scanChangesMax maximum number of changes read from the history at a time
 * @param scanBytesMax maximum size of the matching changes read at a time; a single revision may exceed it
 * @param progressNanos interval of progress notifications; each stream adds up to a tenth
 */
@API(status = API.Status.INTERNAL)
public record WatchSettings(
        long queueBytesMax,
        long fragmentBytes,
        int batchRevisionsMax,
        int joinFromResponses,
        int scanChangesMax,
        long scanBytesMax,
        long progressNanos) {
    /**
     * Returns the default settings.
     *
     * @param requestBytesMax request size limit of the server
     * @param progressNanos interval of progress notifications
     */
    public static WatchSettings of(long requestBytesMax, long progressNanos) {
        return new WatchSettings(2 << 20, requestBytesMax + (512 << 10), 1000, 16, 8192, 1 << 20, progressNanos);
    }
}
