/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Message to a watcher.
 *
 * @param watchId watcher id; -1 for all watchers of the stream, or if the watcher could not be created
 * @param created whether this is the response to a {@link WatchCreateRequest}
 * @param canceled whether the watcher was cancelled; it reports nothing afterwards
 * @param compactRevision compact revision, if the watcher was cancelled because its start revision is compacted;
 *     otherwise 0
 * @param cancelReason reason of the cancellation; may be empty
 * @param fragment whether the next response continues the events of the same revision
 * @param events events in order
 */
@API(status = API.Status.STABLE)
// More than seven components: fields of the etcd message
public record WatchResponse(
        ResponseHeader header,
        long watchId,
        boolean created,
        boolean canceled,
        long compactRevision,
        String cancelReason,
        boolean fragment,
        Events events) {}
