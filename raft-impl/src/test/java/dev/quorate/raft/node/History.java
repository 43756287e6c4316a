/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.node.Invariants.Check;
import dev.quorate.raft.spi.Consensus.DropReason;
import dev.quorate.raft.spi.Entry;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Requests and responses of all clients. The history is linearizable if each response has at least the revision of all
 * responses that preceded its request. The revision defines the order of the requests.
 */
final class History {
    /** A write in progress. All responses before its start had at most the revision {@code floor}. */
    record Write(long id, long floor) {}

    /** A read in progress. */
    record Read(long floor) {}

    private final Invariants invariants;
    private final BitSet applied = new BitSet();
    private final BitSet repeated = new BitSet(); // the network has duplicated the proposal
    private final BitSet overtaken = new BitSet(); // the network has delivered a later proposal of its link first
    private final Map<Integer, SimulatedLife> origins = new HashMap<>(); // by write; lookups only
    private final Map<SimulatedLife, Integer> lastApplied = new HashMap<>(); // lookups only
    private final BitSet dropped = new BitSet();
    private long writes;
    private long highestRevision; // highest revision in a response
    private int answeredWrites;
    private int answeredReads;
    private int refused;
    private @Nullable DropReason lastDrop;

    History(Invariants invariants) {
        this.invariants = invariants;
    }

    static Bytes command(long id, int length) {
        byte[] data = new byte[Long.BYTES + length];
        Arrays.fill(data, (byte) (id % 8)); // zeroes look like a torn sector, and other bytes reveal one
        return Bytes.wrap(ByteBuffer.wrap(data).putLong(id).array());
    }

    static long id(Entry entry) {
        return ByteBuffer.wrap(entry.data().toArray()).getLong();
    }

    Write beginWrite(SimulatedLife origin) {
        origins.put((int) ++writes, origin);
        return new Write(writes, highestRevision);
    }

    Read beginRead() {
        return new Read(highestRevision);
    }

    void answered(Write write, long revision) {
        answeredWrites++;
        if (revision <= write.floor()) {
            throw invariants.violated("a write has a higher revision than all earlier responses", write, revision);
        }
        highestRevision = Math.max(highestRevision, revision);
    }

    void answered(Read read, long revision) {
        answeredReads++;
        if (revision < read.floor()) {
            throw invariants.violated("a read has at least the revision of all earlier responses", read, revision);
        }
        highestRevision = Math.max(highestRevision, revision);
    }

    /** Called when a write was dropped. It must never be applied then. */
    void dropped(Write write, DropReason reason) {
        lastDrop = reason;
        refused++;
        dropped.set((int) write.id());
    }

    void failed(Read read) {
        refused++;
    }

    /** Called when the first member applies a command. */
    void chosen(Entry entry) {
        int id = (int) id(entry);
        if (applied.get(id) && !repeated.get(id)) {
            throw invariants.violated("a command is applied once", entry);
        }
        if (dropped.get(id)) {
            throw invariants.violated("a dropped command is never applied", entry);
        }
        SimulatedLife origin = origins.get(id);
        boolean late = origin != null && lastApplied.merge(origin, id, Math::max) > id;
        if (invariants.tally.applies(Check.CALL_ORDER, origin != null && !repeated.get(id) && !overtaken.get(id))
                && late) {
            throw invariants.violated("the commands of a process are applied in call order", origin, entry);
        }
        applied.set(id);
    }

    void overtaken(Entry entry) {
        overtaken.set((int) id(entry));
    }

    /** Called when the network duplicates a proposal. */
    void repeated(Entry entry) {
        repeated.set((int) id(entry));
    }

    @Nullable
    DropReason lastDrop() {
        return lastDrop;
    }

    long highestRevision() {
        return highestRevision;
    }

    int answeredWrites() {
        return answeredWrites;
    }

    int answeredReads() {
        return answeredReads;
    }

    int refused() {
        return refused;
    }
}
