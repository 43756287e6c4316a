/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.member.digest.WriteSums;
import dev.quorate.member.replication.AppliedWaits;
import dev.quorate.member.replication.AppliedWithFailureException;
import dev.quorate.member.replication.CommandProposal;
import dev.quorate.member.replication.LeaderTracker;
import dev.quorate.member.replication.MembershipProposal;
import dev.quorate.member.replication.Proposal;
import dev.quorate.member.replication.Proposals;
import dev.quorate.member.replication.RequestTimes;
import dev.quorate.member.transfer.StoreStreams;
import dev.quorate.mvcc.MvccWriter;
import dev.quorate.mvcc.RevisionChanges;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.raft.spi.StateSnapshot;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandCost;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.CommandStage;
import dev.quorate.schema.Commands;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed entries to the state of this member. It is the only writer of replicated state.
 *
 * <p>Each batch of {@link #apply(List)} is applied in this order:
 *
 * <ol>
 *   <li>apply each entry to the state in memory, and collect its rows in one write batch;
 *   <li>write the batch to storage, together with the applied index;
 *   <li>publish the new state to reads;
 *   <li>pass the changes to the watch dispatcher;
 *   <li>complete the proposals.
 * </ol>
 *
 * <p>So a client never receives a response before reads see its effect, and storage never holds an effect without its
 * index. An entry whose command fails changes only the applied index.
 *
 * <p>Physical compaction writes to the same storage under the same lock ({@link #runExclusively}).
 */
@API(status = API.Status.INTERNAL)
public final class Applier implements StateMachine {
    /** Size of a write batch at which it takes no further entry. A short entry can delete very many keys. */
    private static final int BATCH_BYTES_MAX = 2 << 20;

    private final StorageEngine engine;
    private final MvccWriter writer;
    private CommandStage commands;
    private final MembershipApplier members;
    private final AppliedWaits waits;
    private final LeaderTracker leaders;
    private final Consumer<List<RevisionChanges>> watchers;
    private final RequestTimes times;
    private final KeyMemory memory;
    private final SnapshotTransfer transfer;
    private final WriteSums sums;
    private final WriteBatch batch = new WriteBatch();
    private final List<Proposal<?>> appliedProposals = new ArrayList<>();
    private final List<Long> rejectedConfChanges = new ArrayList<>();
    private volatile @Nullable Proposals proposals;
    private final ConfState confState; // as stored at the start
    private long appliedTerm;
    private long markMin; // the marks of the engine never decrease, even if the applied index does
    private volatile Applied applied = new Applied(0, 0);
    private final Object installLock = new Object(); // acquired before the monitor of this object
    private final AtomicBoolean snapshotRequested = new AtomicBoolean();
    private volatile boolean installing; // set to true under installLock
    private @Nullable Throwable failure; // of a change, which may have left the state in memory half-changed
    private long firstEntryTerm; // of the last empty entry in the batch; 0 if there is none

    /** An applied entry, and the revision of the keys after it. */
    public record Applied(long index, long revision) {}

    /**
     * Receivers of the progress of the apply thread.
     *
     * @param waits requests that wait for an applied index
     * @param leaders receives the first entry of each term
     * @param watchers receives the changes of keys
     * @param times measures requests
     * @param memory measures the key index and the leases
     */
    public record ApplyListeners(
            AppliedWaits waits,
            LeaderTracker leaders,
            Consumer<List<RevisionChanges>> watchers,
            RequestTimes times,
            KeyMemory memory) {}

    public Applier(
            StorageEngine engine,
            MvccWriter writer,
            CommandStage commands,
            MembershipApplier members,
            ApplyListeners listeners,
            SnapshotTransfer transfer,
            WriteSums sums) {
        this.sums = sums;
        this.engine = engine;
        this.confState = SnapshotTransfer.confState(engine);
        this.writer = writer;
        this.commands = commands;
        this.members = members;
        this.waits = listeners.waits();
        this.leaders = listeners.leaders();
        this.watchers = listeners.watchers();
        this.times = listeners.times();
        this.memory = listeners.memory();
        this.transfer = transfer;
    }

    /** Puts a stage before the chain of commands. Called before the first entry. */
    public void prepend(UnaryOperator<CommandStage> stage) {
        commands = stage.apply(commands);
    }

    /** Sets the pending proposals. Until then, each entry is treated as proposed by another member. */
    public void setProposals(Proposals own) {
        proposals = own;
    }

    @Override
    public List<Long> apply(List<Entry> entries) {
        int next = 0;
        while (next < entries.size()) {
            int from = next;
            next = change(() -> applyBatch(entries, from));
            finishProposals();
            transfer.applied(entries.get(next - 1).index());
        }
        if (rejectedConfChanges.isEmpty()) {
            return List.of();
        }
        List<Long> indexes = List.copyOf(rejectedConfChanges);
        rejectedConfChanges.clear();
        return indexes;
    }

    /** Runs a change of the state. After one has failed, none follows, so that nothing half-changed is stored. */
    private synchronized <T> T change(Supplier<T> work) {
        if (failure != null) {
            throw new IllegalStateException("an earlier change of the store has failed", failure);
        }
        try {
            return work.get();
        } catch (RuntimeException | Error e) {
            failure = e;
            throw e;
        }
    }

    /** Applies the entries from a position on that fit into one write batch, and returns the position after them. */
    private int applyBatch(List<Entry> entries, int from) {
        int next = from;
        writer.begin(batch);
        do {
            Entry entry = entries.get(next++);
            int size = batch.size();
            int bytes = batch.sizeBytes();
            apply(entry);
            sums.add(entry.index(), batch, size, bytes);
        } while (next < entries.size() && batch.sizeBytes() < BATCH_BYTES_MAX);
        Entry last = entries.get(next - 1);
        batch.put(Buckets.META, Buckets.CONSISTENT_INDEX, Buckets.longBytes(last.index()));
        if (last.term() != appliedTerm) {
            appliedTerm = last.term();
            batch.put(Buckets.META, Buckets.TERM, Buckets.longBytes(appliedTerm));
        }
        engine.write(batch, Math.max(markMin, last.index()));
        batch.clear();
        writer.publish();
        applied = new Applied(last.index(), writer.view().revision());
        memory.measure();
        boolean downgraded = members.updateClusterVersion();
        if (downgraded) {
            snapshotRequested.set(true); // an older server reads the log from the last snapshot on
        }
        List<RevisionChanges> changes = writer.takeChanges();
        if (!changes.isEmpty()) {
            watchers.accept(changes);
        }
        if (firstEntryTerm != 0) {
            // Before the applied index advances, so that a client cannot use a lease before the lessor is primary.
            leaders.firstEntryApplied(firstEntryTerm);
            firstEntryTerm = 0;
        }
        waits.advance(last.index());
        return next;
    }

    private void finishProposals() {
        for (Proposal<?> proposal : appliedProposals) {
            proposal.finish();
        }
        times.applied(appliedProposals);
        appliedProposals.clear();
    }

    @Override
    public boolean isShort(Entry entry) {
        return entry.type() != EntryType.NORMAL || CommandCost.isShort(entry.data());
    }

    private void apply(Entry entry) {
        if (entry.type() != EntryType.NORMAL) {
            applyConfChange(entry);
            return;
        }
        if (entry.data().isEmpty()) {
            firstEntryTerm = entry.term(); // the empty entry that a new leader appends
            return;
        }
        Commands.Decoded decoded = Commands.decode(entry.data());
        CommandHeader header = decoded.header();
        Proposals own = proposals;
        if (own != null && own.remove(header.id(), entry.data()) instanceof CommandProposal<?> proposal) {
            proposal.apply(
                    commands,
                    decoded.command(),
                    new CommandContext(header, entry.index(), batch, proposal.responseMemory()));
            appliedProposals.add(proposal);
        } else {
            apply(decoded.command(), new CommandContext(header, entry.index(), batch, ResponseMemory.DROPPED));
        }
    }

    /** Applies a command that another member proposed. */
    private void apply(Command<?> command, CommandContext context) {
        try {
            commands.apply(command, context);
        } catch (EtcdException | AppliedWithFailureException e) {
            // Only the client of the member that proposed the command receives the error.
        }
    }

    private void applyConfChange(Entry entry) {
        MembershipProposal.Outcome outcome = members.apply(entry, batch);
        if (outcome.error() != null) {
            rejectedConfChanges.add(entry.index());
        }
        Proposals own = proposals;
        if (own != null
                && own.remove(ConfChange.decode(entry.data()).id(), entry.data())
                        instanceof MembershipProposal proposal) {
            proposal.setOutcome(outcome);
            appliedProposals.add(proposal);
        }
    }

    /**
     * Runs a write to storage while no entry is being applied. Waits for at most one batch of entries.
     *
     * @return false if the write was skipped because a snapshot is being installed, which may take long
     */
    public boolean runExclusively(Consumer<WriteBatch> change) {
        synchronized (installLock) {
            if (installing) {
                return false;
            }
            return change(() -> {
                WriteBatch own = new WriteBatch();
                change.accept(own);
                if (own.size() > 0) {
                    engine.write(own, Math.max(markMin, waits.applied()));
                }
                memory.measure();
                return true;
            });
        }
    }

    @Override
    public long appliedIndex() {
        return waits.applied();
    }

    /** Returns the last entry that this process has applied; zeroes before the first. */
    public Applied applied() {
        return applied;
    }

    @Override
    public long durableIndex() {
        return Math.min(engine.durableMark(), waits.applied());
    }

    @Override
    public boolean takeSnapshotRequest() {
        return snapshotRequested.get() && snapshotRequested.getAndSet(false);
    }

    @Override
    public void flush() {
        engine.flush();
    }

    @Override
    public ConfState confState() {
        return confState;
    }

    @Override
    public StateSnapshot takeSnapshot() {
        return transfer.take();
    }

    @Override
    public void receiveSnapshot(Snapshot snapshot, InputStream state) throws IOException {
        transfer.receive(snapshot, state);
    }

    @Override
    public void installSnapshot(Snapshot snapshot) {
        install(snapshot.mark(), () -> transfer.install(snapshot));
    }

    /** Replaces the state by verified {@link StoreStreams rows}, which may be those of an earlier entry. */
    public void installRows(SnapshotMark snapshot, InputStream rows) {
        install(snapshot, () -> {
            markMin = Math.max(markMin, Math.max(waits.applied(), snapshot.index()));
            transfer.replace(() -> StoreStreams.install(rows, engine, snapshot, markMin));
            sums.restartAt(snapshot.index());
            leaders.firstEntryApplied(snapshot.term());
        });
    }

    private void install(SnapshotMark snapshot, Runnable replacement) {
        synchronized (installLock) {
            installing = true;
        }
        try {
            change(() -> {
                replacement.run();
                memory.measure();
                appliedTerm = snapshot.term();
                waits.advance(snapshot.index());
                return true;
            });
        } finally {
            installing = false;
        }
    }

    /** Returns whether a snapshot is being installed, which may take long. */
    public boolean isInstalling() {
        return installing;
    }
}
