/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.server.node.Position;
import java.util.List;
import org.apiguardian.api.API;

/** View of the cluster for scheduled backups. Implemented by the running member. Thread-safe. */
@API(status = API.Status.INTERNAL)
public interface BackedUpCluster {
    /**
     * Returns the id of this member.
     *
     * @return the id, unsigned
     */
    long memberId();

    /**
     * Returns the id of the cluster.
     *
     * @return the id, unsigned
     */
    long clusterId();

    /** Returns whether a recovery has skipped a revision. A backup of that revision may be the last copy of a write. */
    boolean hasSkipped(long revision);

    /** Returns the id of the leader that this member knows; 0 for none. Cheap. */
    long leaderId();

    /** Returns whether this member is the leader. Cheap. */
    default boolean isLeader() {
        return leaderId() == memberId();
    }

    /** Waits until this member has applied all committed entries, and returns the last of them. */
    Position position();

    BackupOwner owner();

    /**
     * Returns the ids of the other members.
     *
     * @return ids, unsigned
     */
    List<Long> otherMembers();

    /**
     * Opens a snapshot of this member. Blocks.
     *
     * @return the chunks of the file, the last one is its hash; the caller closes them
     */
    SnapshotStream snapshot();
}
