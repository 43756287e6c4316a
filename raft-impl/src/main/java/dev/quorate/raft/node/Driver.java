/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.logging.Logs;
import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.core.Ready;
import dev.quorate.raft.core.Role;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfChangeV2;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.StateSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;

/**
 * Steps the core and dispatches its output to the log, the state machine and the other members. Confined to the thread
 * that runs the mailbox.
 */
final class Driver {
    private static final Logger LOG = Logs.of(Driver.class);

    private final RaftConfig config;
    private final RaftCore core;
    private final LogTail tail;
    private final Backlog backlog;
    private final LogStage logStage;
    private final ApplyQueue applyQueue;
    private final SnapshotTrigger snapshots;
    private final SlowFollowers slowFollowers;
    private final BooleanSupplier admitted;
    private final boolean keepsOnDisk;
    private final SnapshotRetries retries;
    private final AppendRetries appendRetries = new AppendRetries();
    private final PeerTransport transport;
    private final ProposalQueue proposals;
    private final PendingReads reads;
    private long storedCommit;
    private long acknowledgedTerm;
    private long acknowledgedIndex;
    private List<Message> deferredResponses =
            new ArrayList<>(); // responses of the log, deferred while a snapshot is being installed

    Driver(
            RaftConfig config,
            NodeParts parts,
            PeerTransport transport,
            SlowFollowers slowFollowers,
            boolean keepsOnDisk,
            BooleanSupplier admitted) {
        this.config = config;
        this.transport = transport;
        core = parts.core();
        tail = parts.tail();
        backlog = parts.backlog();
        logStage = parts.logStage();
        applyQueue = parts.applyQueue();
        snapshots = parts.snapshots();
        this.slowFollowers = slowFollowers;
        this.keepsOnDisk = keepsOnDisk;
        this.admitted = admitted;
        retries = new SnapshotRetries(core, config.times());
        proposals = parts.proposals();
        reads = parts.reads();
    }

    /** Called when the log thread has finished a write. */
    void durable(LogStage.DurableWrite write) {
        Snapshot snapshot = write.snapshot();
        if (snapshot != null) {
            tail.install(snapshot.mark());
            snapshots.installed(snapshot.index());
            applyQueue.install(snapshot);
        }
        tail.append(write.entries());
        if (applyQueue.isInstalling()) {
            deferredResponses.addAll(write.responses());
        } else {
            deliver(write.responses());
        }
    }

    private void deliver(List<Message> responses) {
        for (int i = 0; i < responses.size(); i++) {
            core.step(responses.get(i));
        }
    }

    /** Called when the apply thread has finished a batch. Returns whether it has removed the leader. */
    boolean applied(ApplyStage.Applied applied) {
        applyQueue.done();
        List<Entry> entries = applied.entries();
        long bytes = 0;
        boolean leaderRemoved = false;
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            bytes += LogTail.size(entry);
            proposals.applied(entry);
            if (entry.type() != EntryType.NORMAL
                    && !applied.refused().contains(entry.index())
                    && !core.hasPendingSnapshot()) {
                boolean wasVoter = core.confState().voters().contains(core.leaderId());
                tail.putConfState(entry.index(), core.applyConfChange(change(entry)));
                leaderRemoved |= wasVoter && !core.confState().voters().contains(core.leaderId());
            }
        }
        core.step(Message.of(MessageType.STORAGE_APPLY_RESPONSE)
                .to(config.memberId())
                .from(Message.STATE_MACHINE)
                .entries(entries)
                .build());
        long index = core.appliedIndex();
        backlog.applied(index);
        releaseApplied(index);
        snapshots.applied(index, bytes);
        return leaderRemoved;
    }

    /** Drops applied entries from memory, except those that followers may need. */
    private void releaseApplied(long appliedIndex) {
        if (core.isOnlyMember()) {
            tail.applied(appliedIndex, appliedIndex + 1, 0, 0);
            return;
        }
        LogLimits limits = config.limits();
        long usual = appliedIndex + 1 - limits.catchUpEntries();
        long needed = keepsOnDisk ? Long.MAX_VALUE : slowFollowers.firstNeededIndex();
        if (needed < usual) {
            tail.applied(appliedIndex, needed, limits.catchUpBytes(), limits.transferBytesMax());
        } else {
            // Entries that outlive the young generation cost several times their size, so more are kept only on demand.
            long spareBytes = core.lowestMatchIndex() < usual - 1 ? limits.catchUpBytes() : 0;
            tail.applied(appliedIndex, usual, spareBytes, limits.catchUpBytesMax());
        }
    }

    private static ConfChangeV2 change(Entry entry) {
        return entry.type() == EntryType.CONF_CHANGE
                ? ConfChange.decode(entry.data()).toV2()
                : ConfChangeV2.decode(entry.data());
    }

    /** Called when the state machine has taken a snapshot for a follower. */
    void snapshotTaken(ApplyStage.TakenSnapshot taken) {
        applyQueue.done();
        Message message = taken.message();
        StateSnapshot state = taken.state();
        if (state == null) {
            LOG.atWarn()
                    .addKeyValue("to", Long.toHexString(message.to()))
                    .setCause(taken.failure())
                    .log("failed to create a snapshot for a follower");
            snapshotSent(message.to(), false);
            return;
        }
        LOG.atInfo()
                .addKeyValue("to", Long.toHexString(message.to()))
                .addKeyValue("snapshot-index", state.snapshot().index())
                .addKeyValue("applied-index", core.appliedIndex())
                .log("sending merged snapshot");
        transport.sendSnapshot(message.toBuilder().snapshot(state.snapshot()).build(), state.state());
    }

    /** Called when a received snapshot was installed in the state machine. */
    void installed(ApplyStage.Installed installed) {
        applyQueue.done();
        applyQueue.installed(installed.snapshot());
        proposals.snapshotInstalled(installed.snapshot().index());
        LOG.atInfo().addKeyValue("snapshot-index", installed.snapshot().index()).log("applied snapshot");
        if (!applyQueue.isInstalling()) {
            List<Message> held = deferredResponses;
            deferredResponses = new ArrayList<>();
            deliver(held);
        }
    }

    /** Called when the transfer of a snapshot has ended. */
    void snapshotSent(long memberId, boolean arrived) {
        slowFollowers.snapshotEnded(memberId, arrived);
        retries.snapshotEnded(memberId, arrived);
    }

    void tick() {
        slowFollowers.tick(tail.firstIndex());
        retries.tick();
        appendRetries.tick();
        snapshots.tick(config.times().tick(), core.appliedIndex());
    }

    /** Called with the last entry that is durable in storage. */
    void storageDurableTo(long durableIndex) {
        snapshots.queryCompleted();
        if (applyQueue.isInstalling()) {
            return; // the log begins at the received snapshot already
        }
        long index = Math.min(durableIndex, core.appliedIndex());
        if (snapshots.isDue(index)) {
            logStage.snapshot(tail.snapshotAt(index));
        }
        snapshots.queryAgain(core.appliedIndex());
    }

    /** Dispatches each pending {@link Ready} to the log, the apply queue and the transport. */
    void processReady() {
        campaignIfSoleVoter();
        while (core.hasReady()) {
            Ready ready = core.ready();
            List<Message> messages = ready.messages();
            List<Message> peerMessages = List.of();
            List<Message> voteRequests = new ArrayList<>(0);
            for (int i = 0; i < messages.size(); i++) {
                Message message = messages.get(i);
                if (message.to() == Message.LOG_STORAGE) {
                    addToBacklog(message);
                    logStage.append(withVoteRequests(withoutRepeatedAck(message), voteRequests), ready.mustSync());
                } else if (message.to() == Message.STATE_MACHINE) {
                    applyQueue.add(message.entries());
                } else if (message.type() == MessageType.SNAPSHOT) {
                    requestSnapshot(message);
                } else if (message.type() == MessageType.VOTE) {
                    voteRequests.add(message);
                } else if (appendRetries.admit(message)) {
                    peerMessages = peerMessages.isEmpty() ? new ArrayList<>(messages.size()) : peerMessages;
                    peerMessages.add(ForwardedProposals.marked(message));
                }
            }
            if (!peerMessages.isEmpty()) {
                transport.send(MessageCoalescer.coalesce(peerMessages));
            }
            if (!ready.readStates().isEmpty()) {
                reads.confirmed(ready.readStates());
            }
            campaignIfSoleVoter();
        }
        backlog.settle();
        applyQueue.offer();
    }

    /**
     * An append that only raises the commit index needs no second acknowledgement of the same entries, which would wake
     * the log thread, the transport and the leader. If the first one was lost, the leader repeats the append after its
     * next heartbeat. That one raises nothing, so it is acknowledged.
     */
    private Message withoutRepeatedAck(Message write) {
        List<Message> kept = write.responses();
        boolean onlyCommits = write.entries().isEmpty() && write.snapshot() == null && write.commit() > storedCommit;
        storedCommit = Math.max(storedCommit, write.commit());
        for (Message response : write.responses()) {
            if (response.type() == MessageType.APPEND_RESPONSE
                    && !response.reject()
                    && response.to() != config.memberId()) {
                if (onlyCommits && response.term() == acknowledgedTerm && response.index() == acknowledgedIndex) {
                    kept = new ArrayList<>(kept);
                    kept.remove(response);
                }
                acknowledgedTerm = response.term();
                acknowledgedIndex = response.index();
            }
        }
        return kept.size() == write.responses().size()
                ? write
                : write.toBuilder().responses(kept).build();
    }

    private void addToBacklog(Message write) {
        Snapshot snapshot = write.snapshot();
        if (snapshot != null) {
            backlog.install(snapshot.index());
        }
        backlog.append(write.entries());
    }

    private void requestSnapshot(Message message) {
        Snapshot snapshot = message.snapshot();
        if (snapshot != null) {
            slowFollowers.snapshotStarted(message.to(), snapshot.index());
        }
        applyQueue.takeSnapshot(message);
    }

    /**
     * Lets vote requests wait until the term and the log of the candidate are durable. Otherwise it could lose both in
     * a crash, campaign in the same term again with a shorter log, and win with votes that were granted to the longer
     * one.
     *
     * @param append the write for the new term; the vote requests become its responses
     */
    private static Message withVoteRequests(Message append, List<Message> voteRequests) {
        if (voteRequests.isEmpty()) {
            return append;
        }
        List<Message> responses = new ArrayList<>(append.responses());
        responses.addAll(voteRequests);
        return append.toBuilder().responses(responses).build();
    }

    /** Campaigns without waiting for an election timeout if no other vote is needed. */
    private void campaignIfSoleVoter() {
        if (core.role() == Role.FOLLOWER && core.canElectItself() && admitted.getAsBoolean()) {
            core.campaign();
        }
    }
}
