/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.core.RaftCore;

/** Parts of a node that {@link Driver} connects. */
// More than seven components: one per part
record NodeParts(
        RaftCore core,
        LogTail tail,
        Backlog backlog,
        LogStage logStage,
        ApplyQueue applyQueue,
        SnapshotTrigger snapshots,
        ProposalQueue proposals,
        PendingReads reads) {}
