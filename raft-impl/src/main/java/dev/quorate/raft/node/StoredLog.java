/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Contents of the log at the start of a node. The node does not keep this object, so that the entries can be
 * garbage-collected.
 *
 * @param snapshot the last snapshot that the log has recorded
 * @param entries contiguous entries after the snapshot; those before the applied index may be missing
 */
@API(status = API.Status.INTERNAL)
public record StoredLog(HardState state, SnapshotMark snapshot, List<Entry> entries) {
    /** Copies the list. */
    public StoredLog {
        entries = List.copyOf(entries);
    }

    /** Returns the index of the last entry; that of the snapshot if there are no entries. */
    public long lastIndex() {
        return entries.isEmpty() ? snapshot.index() : entries.getLast().index();
    }
}
