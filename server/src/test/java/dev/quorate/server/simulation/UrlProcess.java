/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.member.app.Member;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Pools;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.raft.node.RaftNode;
import dev.quorate.raft.simulation.Chance;
import dev.quorate.raft.simulation.SimulatedProcess;
import dev.quorate.raft.simulation.SimulatedWorker;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.raft.MemberAssembly;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Process of a whole member on a {@link UrlNetwork}: its timers, its threads and its failure. */
abstract class UrlProcess extends SimulatedProcess {
    static final RowFiles FORMAT = new RowFiles();

    final UrlNetwork.Host host;
    final SimulatedTimer timer;
    private final SimulatedTimer ticks;
    private final MemberClock clock;
    private final Chance chance;
    private @Nullable Throwable failure;

    UrlNetwork.@Nullable Port port; // null while it does not listen

    @Nullable
    Member member; // null until it serves requests

    @Nullable
    RaftNode node;

    boolean ready;

    UrlProcess(UrlNetwork.Host host, MemberClock clock, Chance chance) {
        super(0);
        this.host = host;
        this.clock = clock;
        this.chance = chance;
        timer = new SimulatedTimer(clock, this::fail);
        ticks = new SimulatedTimer(clock, this::fail);
    }

    /** Called when the process has failed. It must end the process. */
    abstract void exit(Throwable cause);

    /** Called after each event of the process. */
    abstract void happened();

    /** Called when the process sends a Raft message. */
    void sends(Message message) {}

    /** Called when the process accepts a Raft message. */
    void receives(Message message) {}

    /** Called when another process sends a call to this one. */
    void isCalled(String name) {}

    /** Called when a call arrives at the open port of this process. */
    void receivesCall(UrlProcess caller, String name, Bytes request) {}

    /** Called when the process answers a call. Returns what to run if the answer arrives in time. */
    Runnable answers(UrlProcess caller, String name, Bytes answer) {
        return () -> {};
    }

    boolean handles(String call) {
        return true;
    }

    boolean canRun(SimulatedWorker thread) {
        return thread.isReady();
    }

    final MemberAssembly.Ports ports(
            StorageEngine engine, ReceivedSnapshots received, UrlNetwork.Port transport, ProblemList problems) {
        Pools pools = new Pools(timer, timer, timer, timer, timer);
        MemoryBudget memory = new MemoryBudget(1L << 30);
        Environment environment =
                new Environment(clock, Metrics.NONE, timer, pools, FORMAT, null, null, this::fail, memory, problems);
        return new MemberAssembly.Ports(
                environment, engine, received, new Peers(transport, transport), ticks, chance::dice, this::worker);
    }

    final void fail(Throwable cause) {
        if (!isDead() && failure == null) {
            failure = cause;
        }
    }

    /** Runs an event of this process, and ends the process if it has failed. */
    final void execute(Runnable event) {
        if (isDead()) {
            return;
        }
        try {
            event.run();
            if (member != null && !isDead()) {
                member.dispatchWatchEvents();
            }
        } catch (RuntimeException e) {
            fail(e);
        }
        if (failure != null && !isDead()) {
            exit(failure);
        }
        happened();
    }

    /** Runs one of the tasks that are due, and returns whether there was one. */
    final boolean work() {
        List<SimulatedWorker> threads = workers();
        int count = threads.size() + 2;
        int first = chance.dice(count);
        for (int i = 0; i < count && !isDead(); i++) {
            int at = (first + i) % count;
            SimulatedTimer tasks = at == 0 ? timer : ticks;
            if (at < 2 ? tasks.isReady() : canRun(threads.get(at - 2))) {
                execute(at < 2 ? tasks::runOne : threads.get(at - 2)::run);
                return true;
            }
        }
        return false;
    }

    final boolean isLeader() {
        return node != null && node.status().isLeader();
    }

    @Override
    public void die() {
        super.die();
        timer.shutdown();
        ticks.shutdown();
    }

    @Override
    public final void block() {
        if (crashesNow()) {
            crash();
        }
    }

    @Override
    public final boolean failsNow() {
        return false;
    }

    @Override
    public final boolean refuses(long sender) {
        return false;
    }

    @Override
    public final void touched() {}

    @Override
    public final String toString() {
        return host.toString();
    }
}
