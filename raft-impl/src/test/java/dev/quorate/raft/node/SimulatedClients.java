/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Consensus.ReadIndexListener;
import dev.quorate.raft.spi.Entry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Clients of one process of a member. A write is answered when the member has applied it, a read when the member has
 * applied its read index.
 */
final class SimulatedClients {
    private record Waiting(long index, History.Read read) {}

    private final SimulatedLife life;
    private final History history;
    private final Map<Long, History.Write> writes = new HashMap<>(); // lookups only
    private List<Waiting> reads = new ArrayList<>();

    SimulatedClients(SimulatedLife life, History history) {
        this.life = life;
        this.history = history;
    }

    void write(RaftNode node, int length) {
        History.Write write = history.beginWrite(life);
        writes.put(write.id(), write);
        node.propose(History.command(write.id(), length), reason -> {
            writes.remove(write.id());
            history.dropped(write, reason);
        });
    }

    void read(RaftNode node) {
        History.Read read = history.beginRead();
        node.readIndex(new ReadIndexListener() {
            @Override
            public void confirmed(long index) {
                if (life.isDead()) {
                    return; // its clients have lost the connection
                }
                if (index <= life.machine().appliedIndex()) {
                    history.answered(read, life.machine().state().revision());
                } else {
                    reads.add(new Waiting(index, read));
                }
            }

            @Override
            public void failed(DropReason reason) {
                history.failed(read);
            }
        });
    }

    /** Answers requests that waited for applied entries. */
    void applied(List<Entry> entries, MachineState state) {
        long revision = state.revision();
        for (int i = entries.size() - 1; i >= 0; i--) {
            if (MachineState.isCommand(entries.get(i))) {
                History.Write write = writes.remove(History.id(entries.get(i)));
                if (write != null) {
                    history.answered(write, revision);
                }
                revision--;
            }
        }
        if (reads.isEmpty()) {
            return;
        }
        List<Waiting> others = new ArrayList<>();
        for (Waiting waiting : reads) {
            if (waiting.index() <= state.index()) {
                history.answered(waiting.read(), state.revision());
            } else {
                others.add(waiting);
            }
        }
        reads = others;
    }

    /** Drops all pending requests. */
    void dropAll() {
        writes.clear();
        reads.clear();
    }
}
