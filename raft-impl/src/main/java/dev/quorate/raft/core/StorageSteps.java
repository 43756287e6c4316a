/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.List;

/** Handles the acknowledgements of the log and the state machine of this member. */
final class StorageSteps {
    private final NodeState state;
    private final LeaderSteps leader;

    StorageSteps(NodeState state, LeaderSteps leader) {
        this.state = state;
        this.leader = leader;
    }

    void handleAppended(Message response) {
        if (response.index() != 0) {
            state.log().unstable().stableTo(response.logTerm(), response.index());
        }
        handleSnapshotStored(response);
    }

    /**
     * Handles an acknowledgement of an earlier term. It is ignored for entries, since they may have been replaced and
     * written again. It counts for a snapshot, which holds only committed entries.
     */
    void handleAppendedInEarlierTerm(Message response) {
        handleSnapshotStored(response);
    }

    private void handleSnapshotStored(Message response) {
        if (response.snapshot() != null) {
            long index = response.snapshot().index();
            state.log().unstable().stableSnapshotTo(index);
            appliedTo(index, 0);
        }
    }

    void handleApplied(Message response) {
        List<Entry> entries = response.entries();
        if (!entries.isEmpty()) {
            appliedTo(entries.getLast().index(), state.log().encodedSize(entries));
            state.release(EntrySizes.payload(entries));
        }
    }

    /** Advances the applied index. A leader then leaves a joint configuration that has {@code autoLeave} set. */
    private void appliedTo(long index, long bytes) {
        LogView log = state.log();
        long applied = Math.max(index, log.applied());
        log.appliedTo(applied, bytes);
        if (state.isLeader() && state.tracker().configuration().autoLeave() && applied >= state.pendingConfIndex()) {
            leader.step(Message.of(MessageType.PROPOSE)
                    .entries(List.of(new Entry(0, 0, EntryType.CONF_CHANGE_V2, Bytes.EMPTY)))
                    .build());
        }
    }
}
