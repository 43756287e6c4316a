/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusListener;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.MemberProgress;
import dev.quorate.raft.spi.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/** Log that commits and applies each proposal immediately while it has a leader. The test chooses the leader. */
public final class FakeLog implements Consensus {
    private final StateMachine state;
    private final ConsensusListener listener;
    private final long memberId;
    public final List<Long> rejectedConfChanges = new ArrayList<>();
    final List<Bytes> commands = new ArrayList<>();
    final List<Long> transfers = new ArrayList<>();
    LongConsumer onTransfer = target -> {};
    public volatile List<MemberProgress> progress = List.of();
    public List<String> stalled = List.of();
    private final Queue<ReadIndexListener> reads = new ConcurrentLinkedQueue<>(); // that wait for a leader
    private volatile ConsensusStatus status;
    private volatile long leaderCommit;
    private boolean applies = true;

    FakeLog(StateMachine state, ConsensusListener listener, long memberId) {
        this.state = state;
        this.listener = listener;
        this.memberId = memberId;
        this.status = new ConsensusStatus(memberId, 0, 1, 0, 0, 0);
    }

    /**
     * Changes the leader and increments the term. If this member is the new leader, it applies the first entry of its
     * term. 0 for no leader.
     */
    public void lead(long leader) {
        synchronized (this) {
            status = new ConsensusStatus(
                    memberId,
                    leader,
                    status.term() + 1,
                    status.lastIndex(),
                    status.commitIndex(),
                    status.appliedIndex());
        }
        listener.leaderChanged(status);
        if (leader == memberId) {
            append(EntryType.NORMAL, Bytes.EMPTY);
        }
        takeReads().forEach(this::readIndex);
    }

    void failReads(DropReason reason) {
        takeReads().forEach(read -> read.failed(reason));
    }

    private List<ReadIndexListener> takeReads() {
        return Stream.generate(reads::poll).takeWhile(Objects::nonNull).toList();
    }

    /** Applies commands that are committed already, also without a leader. */
    void replay(List<Bytes> committed) {
        committed.forEach(command -> apply(EntryType.NORMAL, command));
    }

    /** Stops applying entries. */
    public synchronized void hold() {
        applies = false;
    }

    /** Applies entries again; those proposed since {@link #hold} are lost. */
    public synchronized void resume() {
        applies = true;
    }

    /** Lets the commit index run ahead of the applied index. */
    public synchronized void lag(long entries) {
        long commit = status.appliedIndex() + entries;
        status = new ConsensusStatus(memberId, status.leaderId(), status.term(), commit, commit, status.appliedIndex());
    }

    private synchronized void append(EntryType type, Bytes data) {
        if (status.leaderId() != 0 && applies) {
            apply(type, data);
        }
    }

    private synchronized void apply(EntryType type, Bytes data) {
        commands.add(data);
        long index = status.lastIndex() + 1;
        rejectedConfChanges.addAll(state.apply(List.of(new Entry(status.term(), index, type, data))));
        status = new ConsensusStatus(memberId, status.leaderId(), status.term(), index, index, index);
    }

    @Override
    public void propose(Bytes command, DropListener listener) {
        append(EntryType.NORMAL, command);
    }

    @Override
    public void proposeInTerm(Bytes command, long term, DropListener listener) {
        if (status.isLeader() && status.term() == term) {
            append(EntryType.NORMAL, command);
        } else {
            listener.dropped(DropReason.NOT_LEADER);
        }
    }

    @Override
    public void readIndex(ReadIndexListener listener) {
        if (status.leaderId() != 0) {
            listener.confirmed(Math.max(status.appliedIndex(), leaderCommit));
        } else {
            reads.add(listener);
        }
    }

    /** Lets the leader have commands that this member has not received. Running the result delivers them. */
    public Runnable miss(List<Bytes> commands) {
        leaderCommit = status.appliedIndex() + commands.size();
        return () -> commands.forEach(command -> append(EntryType.NORMAL, command));
    }

    /** Lets the leader have a change that this member has not received. Running the result delivers it. */
    public synchronized Runnable miss(ConfChange change) {
        leaderCommit = status.appliedIndex() + 1;
        hold(); // the member's own proposals must not take that index
        return () -> {
            synchronized (this) {
                resume();
                append(EntryType.CONF_CHANGE, change.encode());
            }
        };
    }

    @Override
    public void changeMembership(ConfChange change, DropListener listener) {
        append(EntryType.CONF_CHANGE, change.encode());
    }

    @Override
    public void transferLeadership(long target) {
        transfers.add(target);
        onTransfer.accept(target);
    }

    @Override
    public CompletionStage<List<MemberProgress>> progress() {
        return CompletableFuture.completedFuture(status.isLeader() ? progress : List.of());
    }

    @Override
    public List<String> stalledWorkers() {
        return stalled;
    }

    @Override
    public ConsensusStatus status() {
        return status;
    }

    @Override
    public void close() {}
}
