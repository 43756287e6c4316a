/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.List;
import org.apiguardian.api.API;

/** Log of a member without persistence. Discards all writes. */
@API(status = API.Status.INTERNAL)
public final class MemoryLog implements RaftLog {
    public MemoryLog() {}

    @Override
    public void append(List<Entry> entries, HardState state) {}

    @Override
    public void snapshot(SnapshotMark mark) {}

    @Override
    public void install(Snapshot snapshot) {}

    @Override
    public void release(long index) {}

    @Override
    public void close() {}
}
