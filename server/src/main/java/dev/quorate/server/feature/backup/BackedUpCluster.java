/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.member.digest.Verdict;
import dev.quorate.server.feature.backup.state.BackupOwner;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.io.TimelineExchange;
import java.util.List;
import java.util.Set;

/** The cluster as the scheduled backups see it. The running member implements it. Thread-safe. */
interface BackedUpCluster extends TimelineExchange.Cluster {
    long clusterId();

    /** Returns the forced recoveries that the autopilot has recorded. */
    Lineage lineage();

    BackupOwner owner();

    /** Returns the verdicts that stand, and the latest that have ended. Does not block. */
    List<Verdict> verdicts();

    /** Returns an ID for each of the latest lifted verdicts. Does not block. */
    Set<Long> lifts();

    /** Returns the index of the last snapshot that has replaced this member's data; 0 for none. Does not block. */
    long snapshotIndex();

    /** Returns the number of removed members. Does not block. */
    int removals();

    boolean hasCorruptAlarm();

    /** Returns whether the data of this member is known to be wrong. */
    default boolean isOutvoted() {
        return verdicts().stream().anyMatch(verdict -> verdict.stands() && verdict.member() == memberId());
    }

    /** Opens a snapshot of this member, whose last chunk is its hash. Blocks. The caller closes it. */
    SnapshotStream snapshot();
}
