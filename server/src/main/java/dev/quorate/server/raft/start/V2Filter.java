/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.raft.spi.StateSnapshot;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.datadir.V2Data;
import dev.quorate.server.datadir.V2Entry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Stands between the log and the state of a member, for the entries and snapshots of etcd 3.5 and earlier. Requests to
 * the v2 store become commands. Keys and users of the v2 API stop the member, unless it may discard them.
 */
record V2Filter(StateMachine next, boolean discard, FaultHandler faults) implements StateMachine {
    @Override
    public List<Long> apply(List<Entry> entries) {
        List<Entry> converted = null;
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            V2Entry request = V2Entry.of(entry);
            if (request == null) {
                continue;
            }
            if (request.storesData() && !discard) {
                throw refusal("log entry " + entry.index());
            }
            converted = converted == null ? new ArrayList<>(entries) : converted;
            Bytes command = Commands.encode(CommandHeader.of(0), request.toCommand());
            converted.set(i, new Entry(entry.term(), entry.index(), entry.type(), command));
        }
        return next.apply(converted == null ? entries : converted);
    }

    @Override
    public void receiveSnapshot(Snapshot snapshot, InputStream state) throws IOException {
        Bytes store = snapshot.data();
        if (!discard
                && V2Data.isIn(new ByteArrayInputStream(store.sharedArray(), store.sharedOffset(), store.length()))) {
            BootException refusal = refusal("the snapshot of the leader");
            faults.fail(refusal);
            throw new IOException(refusal.getMessage(), refusal);
        }
        next.receiveSnapshot(snapshot, state);
    }

    private static BootException refusal(String place) {
        return new BootException(place + " holds keys or users of etcd's v2 API, which this member cannot store. To"
                + " keep them, stop all members and run \"quoratectl migrate\" for each one that has them. "
                + V2Data.HOW_TO_DISCARD);
    }

    @Override
    public boolean isShort(Entry entry) {
        return V2Entry.of(entry) == null && next.isShort(entry);
    }

    @Override
    public ConfState confState() {
        return next.confState();
    }

    @Override
    public StateSnapshot takeSnapshot() {
        return next.takeSnapshot();
    }

    @Override
    public void installSnapshot(Snapshot snapshot) {
        next.installSnapshot(snapshot);
    }

    @Override
    public long appliedIndex() {
        return next.appliedIndex();
    }

    @Override
    public long durableIndex() {
        return next.durableIndex();
    }

    @Override
    public boolean takeSnapshotRequest() {
        return next.takeSnapshotRequest();
    }

    @Override
    public void flush() {
        next.flush();
    }
}
