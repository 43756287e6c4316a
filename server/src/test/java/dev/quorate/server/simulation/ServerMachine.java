/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.raft.spi.StateSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/**
 * State machine of a simulated member. Records while a snapshot is being installed, and fails calls of crashed
 * processes.
 */
final class ServerMachine implements StateMachine {
    private final ServerProcess process;
    private final StateMachine member;

    ServerMachine(ServerProcess process, StateMachine member) {
        this.process = process;
        this.member = member;
    }

    @Override
    public List<Long> apply(List<Entry> entries) {
        process.requireAlive();
        WrongWrite plant = process.world().wrongWrite();
        return member.apply(
                entries.stream().map(one -> plant.alter(process, one)).toList());
    }

    @Override
    public boolean isShort(Entry entry) {
        return member.isShort(entry);
    }

    @Override
    public ConfState confState() {
        return member.confState();
    }

    @Override
    public StateSnapshot takeSnapshot() {
        process.requireAlive();
        return member.takeSnapshot();
    }

    @Override
    public void receiveSnapshot(Snapshot snapshot, InputStream state) throws IOException {
        survive();
        member.receiveSnapshot(snapshot, state);
        survive();
    }

    private void survive() throws IOException {
        process.block();
        if (process.isDead()) {
            throw new IOException("the process died");
        }
    }

    @Override
    public void installSnapshot(Snapshot snapshot) {
        process.survive();
        process.world().wrongWrite().installed(process);
        process.replacing(true);
        try {
            member.installSnapshot(snapshot);
        } finally {
            process.replacing(false);
        }
    }

    @Override
    public long appliedIndex() {
        return member.appliedIndex();
    }

    @Override
    public long durableIndex() {
        return member.durableIndex();
    }

    @Override
    public void flush() {
        process.requireAlive();
        member.flush();
    }
}
