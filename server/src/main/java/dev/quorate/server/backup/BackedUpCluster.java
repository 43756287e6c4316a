/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup;

import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.server.backup.state.BackupOwner;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.io.TimelineExchange;

/** The cluster as the scheduled backups see it. The running member implements it. Thread-safe. */
interface BackedUpCluster extends TimelineExchange.Cluster {
    long clusterId();

    /** Returns the forced recoveries that the autopilot has recorded. */
    Lineage lineage();

    BackupOwner owner();

    /** Opens a snapshot of this member, whose last chunk is its hash. Blocks. The caller closes it. */
    SnapshotStream snapshot();
}
