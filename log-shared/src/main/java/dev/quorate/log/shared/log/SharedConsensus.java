/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.log.shared.loop.Loop;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusListener;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.MemberProgress;
import dev.quorate.raft.spi.Random;
import dev.quorate.raft.spi.SharedLog;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import org.apiguardian.api.API;

/**
 * A log whose order and durability come from a database. Every instance appends and reads by itself. The leader only
 * does chores: it expires leases, writes snapshots and drops silent instances.
 */
@API(status = API.Status.INTERNAL)
public final class SharedConsensus implements Consensus {
    private static final long TICK_NANOS = Loop.SECOND / 10;

    private final Loop loop;
    private final Outbox outbox;
    private final PendingReads reads = new PendingReads();
    private final Participant participant;
    private final Ports ports;
    private final long timeoutNanos;

    /**
     * The surroundings of the log.
     *
     * @param log is open; the caller closes it
     * @param thread runs the timers, and the steps that find another one running
     */
    public record Ports(
            SharedLog log,
            Replica replica,
            Spool spool,
            ConsensusListener listener,
            ScheduledExecutorService thread,
            Clock clock,
            Random random) {}

    /**
     * Creates the log of an empty replica.
     *
     * @param self the ID of this process
     * @param memory counts the proposals
     */
    public SharedConsensus(long self, Ports ports, LogOptions options, MemoryShare memory, long timeoutNanos) {
        this.ports = ports;
        this.timeoutNanos = timeoutNanos;
        loop = new Loop(ports.thread(), ports.clock(), this::work, this::fail);
        outbox = new Outbox(memory, timeoutNanos);
        participant = new Participant(self, ports, options, loop, outbox, reads);
    }

    /** Starts after a wait for the database, in which the leases could not be renewed. */
    public void startAfterOutage(long waitedNanos) {
        participant.waited(waitedNanos);
        start();
    }

    public void start() {
        ports.log().listen(row -> loop.submit(0, () -> participant.hinted(row)));
        loop.submit(0, this::tick);
    }

    private void tick() {
        loop.submit(TICK_NANOS, this::tick);
        reads.fail(loop.now() - timeoutNanos, DropReason.TIMEOUT);
        participant.tick();
    }

    private void work() {
        participant.work();
    }

    private void fail(Throwable cause) {
        try {
            ports.listener().failed(cause);
        } finally {
            close();
        }
    }

    /** Completes when the instance has first caught up and joined. */
    public CompletableFuture<Void> ready() {
        return participant.ready.copy();
    }

    /** Takes this instance off the member list. That needs the database, so the caller limits its wait. */
    public CompletableFuture<Void> leave() {
        loop.submit(0, participant::leave);
        return participant.left.copy();
    }

    /** Raises the revision and compacts there, which ends all watches. Returns the revision afterwards. */
    public CompletableFuture<Long> discardHistory() {
        CompletableFuture<CompletableFuture<Long>> raise = new CompletableFuture<>();
        // A raise is void if an earlier one has passed this instance's revision, so the instance catches up first.
        readIndex(new ReadIndexListener() {
            @Override
            public void confirmed(long index) {
                raise.complete(participant.discardHistory());
            }

            @Override
            public void failed(DropReason reason) {
                raise.completeExceptionally(
                        (reason == DropReason.STOPPED ? EtcdError.STOPPED : EtcdError.TIMEOUT).exception());
            }
        });
        return raise.thenCompose(revision -> revision);
    }

    /** Returns the last row that the fold has taken. Only between the log's steps. */
    public SharedLog.Position position() {
        return participant.fold.position;
    }

    /** Returns whether a row of a present instance was folded since the last load and the last new identity. */
    public boolean hasWritten(long instance) {
        return participant.fold.writers.contains(instance);
    }

    /**
     * The instance's contact with its database.
     *
     * @param currentNanos all rows that were durable at this time are applied
     * @param losses how often the database has lost rows that the instance had applied
     */
    public record Contact(boolean up, long currentNanos, long losses) {}

    public Contact contact() {
        return participant.contact();
    }

    public List<Problem> problems() {
        return participant.problems();
    }

    @Override
    public void propose(Bytes command, DropListener listener) {
        add(command, 0, listener);
    }

    @Override
    public void proposeInTerm(Bytes command, long term, DropListener listener) {
        ConsensusStatus now = status();
        if (loop.isStopped() || (now.isLeader() && now.term() == term)) {
            add(command, term, listener); // the fold checks the term again
        } else {
            listener.dropped(DropReason.NOT_LEADER);
        }
    }

    private void add(Bytes command, long term, DropListener listener) {
        outbox.add(new Batch.Item(Batch.Type.COMMAND, term, command), listener, loop.now());
        wake();
    }

    @Override
    public void readIndex(ReadIndexListener listener) {
        reads.add(listener, loop.now());
        wake();
    }

    private void wake() {
        if (loop.isStopped()) {
            loop.stop(this::failWaiting);
        } else if (!loop.tryHere(participant::send)) {
            loop.wake();
        }
    }

    private void failWaiting() {
        outbox.dropWaiting(DropReason.STOPPED);
        reads.fail(loop.now(), DropReason.STOPPED);
    }

    /** Drops the change: instances join and leave by themselves. */
    @Override
    public void changeMembership(ConfChange change, DropListener listener) {
        listener.dropped(DropReason.NOT_LEADER);
    }

    @Override
    public void changeMembershipInTerm(ConfChange change, long term, DropListener listener) {
        changeMembership(change, listener);
    }

    @Override
    public void changeCheckedMembership(ConfChange change, long checkedIndex, long term, DropListener listener) {
        changeMembership(change, listener);
    }

    /** Does nothing: no request depends on the leader. */
    @Override
    public void transferLeadership(long memberId) {}

    @Override
    public CompletionStage<List<MemberProgress>> progress() {
        return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public ConsensusStatus status() {
        return participant.status();
    }

    @Override
    public void close() {
        loop.stop(() -> {
            failWaiting();
            participant.close();
        });
    }
}
