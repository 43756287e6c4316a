/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/**
 * Snapshot for a follower that is too far behind to receive entries.
 *
 * @param snapshot last included entry
 * @param state the content; closed by the receiver of this value
 */
@API(status = API.Status.INTERNAL)
public record StateSnapshot(Snapshot snapshot, PeerTransport.SnapshotState state) {}
