/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/**
 * Last entry that a snapshot or the storage includes. Encoded as {@code raftpb.SnapshotMetadata}.
 *
 * @param index index of the entry, 0 for none
 * @param confState configuration at this entry
 */
@API(status = API.Status.STABLE)
public record SnapshotMark(long index, long term, ConfState confState) {
    /** Start of the log. */
    public static final SnapshotMark NONE = new SnapshotMark(0, 0, ConfState.EMPTY);
}
