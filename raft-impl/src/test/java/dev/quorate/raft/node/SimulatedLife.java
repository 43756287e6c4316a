/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.memory.MemoryShare;
import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.log.SimulatedWal;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.raft.simulation.SimulatedLog;
import dev.quorate.raft.simulation.SimulatedProcess;
import dev.quorate.raft.spi.ConsensusListener;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.Ticker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One process of a member, from its start to its end. Calls that a dead process still makes have no effect: they
 * return, or throw {@link dev.quorate.raft.simulation.Crash}.
 */
final class SimulatedLife extends SimulatedProcess {
    private static final int STORAGE_REPORT_TURNS = 40;

    private final SimulatedMember member;
    private final World world;
    private final SimulatedMachine machine;
    private final SimulatedClients clients;
    private final Seen seen = new Seen();
    private @Nullable RaftNode node;
    private @Nullable Runnable tick;
    private boolean failed;
    private boolean failureExpected;
    private boolean removed;

    /** Last observations of the invariants. */
    static final class Seen {
        long term;
        long ledTerm;
        long commit;
        long applied;
        long confIndex = -1;
        int looks;
    }

    private MemoryShare memory = new MemoryShare(0);

    SimulatedLife(SimulatedMember member, World world) {
        super(member.id());
        this.member = member;
        this.world = world;
        machine = new SimulatedMachine(this, world);
        clients = new SimulatedClients(this, world.history());
    }

    MemoryShare memory() {
        return memory;
    }

    /** @param wal null if the member has no real log */
    void start(SimulatedMemberSettings settings, SimulatedWal.@Nullable Opened wal) {
        LogLimits limits = settings.limits();
        memory = new MemoryShare(Math.max(limits.transferBytesMax(), limits.pendingBytesMax()));
        SimulatedDisk disk = member.disk();
        RaftConfig config = new RaftConfig(member.id(), settings.limits(), settings.times(), memory);
        StoredLog stored = wal == null ? new StoredLog(disk.state(), disk.mark(), entries(disk)) : wal.stored();
        Ticker ticker = (interval, task) -> {
            tick = task;
            return () -> tick = null;
        };
        NodePorts ports = new NodePorts(
                new SimulatedLog(this, disk, world, world.invariants(), wal == null ? null : wal.log()),
                machine,
                world.transport(this),
                ticker,
                random(world),
                this::thread,
                new Listener());
        try {
            RaftNode started = RaftNode.start(config, stored, ports);
            node = started;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        world.invariants().observe(this);
    }

    /** Reads the log. Omits a random number of applied entries at the beginning. */
    private List<Entry> entries(SimulatedDisk disk) {
        int applied = (int) (machine.appliedIndex() - disk.mark().index());
        List<Entry> entries = disk.entries();
        return applied < 2 ? entries : entries.subList(world.dice(applied), entries.size());
    }

    /**
     * Creates a thread. Storage usually takes long to report its durable index. It reports immediately while a received
     * snapshot is recorded in the log but not installed yet, since random events rarely produce this combination.
     */
    private Workers.Worker thread(String name, Runnable work) {
        if (!name.equals("quorate-raft-snapshot")) {
            return worker(name, work);
        }
        Workers.Worker[] self = new Workers.Worker[1];
        self[0] = worker(name, () -> {
            boolean installing = member.disk().mark().index() > machine.appliedIndex();
            if (installing || world.dice(STORAGE_REPORT_TURNS) == 0) {
                work.run();
            } else {
                self[0].wake();
            }
        });
        return self[0];
    }

    /** Checks the notifications of the node. */
    private final class Listener implements ConsensusListener {
        @Override
        public void leaderChanged(ConsensusStatus status) {
            world.invariants().shown(SimulatedLife.this, status);
        }

        @Override
        public void removed() {
            removed = true;
        }

        @Override
        public void failed(Throwable cause) {
            nodeFailed(cause);
        }
    }

    private void nodeFailed(Throwable cause) {
        if (isDead()) {
            return;
        }
        if (!failureExpected) {
            throw world.invariants().violated("a member fails only after an injected fault", this, cause);
        }
        world.invariants().require(!failed, "a failure is reported once", this);
        failed = true;
        world.ended(this);
    }

    /** Marks the next failure as injected. */
    void expectFailure() {
        failureExpected = true;
    }

    SimulatedMember member() {
        return member;
    }

    SimulatedMachine machine() {
        return machine;
    }

    SimulatedClients clients() {
        return clients;
    }

    Seen seen() {
        return seen;
    }

    @Nullable
    RaftNode node() {
        return node;
    }

    @Nullable
    RaftCore core() {
        RaftNode running = node;
        return running == null ? null : running.core();
    }

    void tick() {
        Runnable task = tick;
        if (task != null) {
            task.run();
        }
    }

    boolean isFailed() {
        return failed;
    }

    boolean isRemoved() {
        return removed;
    }

    @Override
    public void die() {
        super.die();
        clients.dropAll();
    }

    void close() {
        if (node != null) {
            node.close();
        }
    }

    @Override
    public void block() {
        world.block(this);
    }

    @Override
    public void interleave() {
        world.interleave(this);
    }

    @Override
    public void crash() {
        world.crashed(this);
    }

    @Override
    public boolean failsNow() {
        return world.failsNow(this);
    }

    @Override
    public boolean refuses(long sender) {
        return machine.state().isRemoved(sender);
    }

    @Override
    public void touched() {
        world.invariants().observe(this);
    }
}
