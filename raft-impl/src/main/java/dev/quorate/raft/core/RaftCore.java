/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.core.tracker.Progress;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfChangeV2;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.MemberProgress;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.Random;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * One member of a Raft group as a deterministic state machine. It uses no clock, disk, network or thread.
 *
 * <p>Inputs are messages, ticks and proposals. The output is {@link #ready}. The same inputs lead to the same outputs,
 * which are those of etcd's Raft, message by message. Not thread-safe.
 *
 * <p>This class connects the parts and dispatches messages to them. {@link NodeState} holds the state.
 *
 * <p>Source: Raft paper; Ongaro thesis; etcd-io/raft v3.7.0, {@code rawnode.go}.
 */
@API(status = API.Status.INTERNAL)
public final class RaftCore {
    private final NodeState state;
    private final Roles roles;
    private final ReadyBuilder readies;
    private final Replicator replicator;
    private final Elections elections;
    private final Membership membership;
    private final Proposals proposals;
    private final FollowerSteps followerSteps;
    private final CandidateSteps candidateSteps;
    private final LeaderSteps leaderSteps;
    private final StorageSteps storageSteps;
    private final TermCheck termCheck;

    /**
     * Restores the state from storage and starts as a follower.
     *
     * @param settings the settings of this member
     * @param storage the durable log
     * @param applied index of the last entry that the state machine has applied, 0 if that is the entry before the log
     * @param random randomizes election timeouts
     * @param listener called for state changes
     * @throws IllegalArgumentException if the contents of storage are inconsistent
     */
    public RaftCore(RaftSettings settings, LogStorage storage, long applied, Random random, TraceListener listener) {
        state = new NodeState(settings, new LogView(storage, settings.applyBytesMax()), random, listener);
        OutgoingMessages outbox = new OutgoingMessages(state);
        Appender appender = new Appender(state, outbox);
        replicator = new Replicator(state, outbox);
        roles = new Roles(state, appender);
        elections = new Elections(state, outbox, roles, replicator);
        membership = new Membership(state, roles, appender, replicator);
        proposals = new Proposals(state, appender, replicator);
        ReadRequests reads = new ReadRequests(state, outbox, replicator);
        LeaderResponses responses = new LeaderResponses(state, replicator, appender, reads);
        followerSteps = new FollowerSteps(state, outbox, elections, membership);
        candidateSteps = new CandidateSteps(state, roles, elections, followerSteps);
        leaderSteps = new LeaderSteps(state, roles, replicator, proposals, reads, responses);
        storageSteps = new StorageSteps(state, leaderSteps);
        termCheck = new TermCheck(state, outbox, roles, elections, storageSteps);

        membership.restore(storage.confState());
        if (!storage.hardState().equals(HardState.EMPTY)) {
            state.load(storage.hardState());
        }
        if (applied > 0) {
            state.log().appliedTo(applied, 0);
        }
        roles.becomeFollower(state.term(), Message.NOBODY);
        readies = new ReadyBuilder(state, outbox);
        state.trace().event(TraceListener.Kind.START);
    }

    private RoleSteps roleSteps() {
        return switch (state.role()) {
            case FOLLOWER -> followerSteps;
            case CANDIDATE, PRE_CANDIDATE -> candidateSteps;
            case LEADER -> leaderSteps;
        };
    }

    /** Advances the logical clock by one tick. */
    public void tick() {
        roleSteps().tick();
    }

    /**
     * Handles a message from another member, or from the log or the state machine of this member.
     *
     * @return whether it was accepted
     */
    public StepResult step(Message message) {
        boolean fromStorage = Message.isStorage(message.from());
        if (message.type().isLocal() && !fromStorage) {
            return StepResult.LOCAL_MESSAGE;
        }
        if (message.type().isResponse()
                && !fromStorage
                && !state.tracker().progress().contains(message.from())) {
            return StepResult.PEER_NOT_FOUND;
        }
        return handle(message);
    }

    private StepResult handle(Message message) {
        state.trace().message(TraceListener.Kind.RECEIVE, message);
        if (!termCheck.accept(message)) {
            return StepResult.OK;
        }
        switch (message.type()) {
            case HUP -> elections.campaignIfAllowed();
            case VOTE, PRE_VOTE -> elections.handleVoteRequest(message);
            case STORAGE_APPEND_RESPONSE -> storageSteps.handleAppended(message);
            case STORAGE_APPLY_RESPONSE -> storageSteps.handleApplied(message);
            default -> {
                return roleSteps().step(message);
            }
        }
        return StepResult.OK;
    }

    /** Starts a campaign, unless this member is the leader or not promotable. */
    public void campaign() {
        handle(Message.of(MessageType.HUP).build());
    }

    /**
     * Proposes commands. Either all of them are accepted or none.
     *
     * @param commands at least one command
     * @return whether they were appended or forwarded to the leader
     */
    public StepResult propose(List<Bytes> commands) {
        if (state.isLeader()) {
            return proposals.proposeCommands(commands);
        }
        List<Entry> entries = commands.stream()
                .map(command -> new Entry(0, 0, EntryType.NORMAL, command))
                .toList();
        return handle(Message.of(MessageType.PROPOSE)
                .from(state.id())
                .entries(entries)
                .build());
    }

    /**
     * Proposes a configuration change.
     *
     * @return whether it was appended or forwarded to the leader. The leader replaces a change that it cannot accept
     *     now by an empty entry
     */
    public StepResult proposeConfChange(ConfChange change) {
        return proposeConfChange(EntryType.CONF_CHANGE, change.encode());
    }

    /**
     * Proposes a configuration change.
     *
     * @return whether it was appended or forwarded to the leader. The leader replaces a change that it cannot accept
     *     now by an empty entry
     */
    public StepResult proposeConfChange(ConfChangeV2 change) {
        return proposeConfChange(EntryType.CONF_CHANGE_V2, change.encode());
    }

    /** Returns whether this member leads, and its log may have a configuration change that it has not applied. */
    public boolean mayHavePendingConfChange() {
        return state.pendingConfIndex() > appliedIndex();
    }

    /** Returns whether this leader refuses configuration changes until it has applied the entries of earlier terms. */
    public boolean mustApplyBeforeConfChange() {
        return mayHavePendingConfChange() && !state.log().matches(term(), state.pendingConfIndex());
    }

    private StepResult proposeConfChange(EntryType type, Bytes data) {
        return handle(Message.of(MessageType.PROPOSE)
                .entries(List.of(new Entry(0, 0, type, data)))
                .build());
    }

    /**
     * Applies a committed configuration change. The driver calls this when it applies the entry, before it acknowledges
     * the entry. It must not call this if the server rejects the change, nor for entries that precede a snapshot that
     * was handed out: the configuration of the snapshot is already in force.
     */
    public ConfState applyConfChange(ConfChangeV2 change) {
        return membership.apply(change);
    }

    /**
     * Requests a read index, which is returned in {@link Ready#readStates}. The request is dropped if there is no
     * leader, and it may be lost, so the caller has to retry.
     *
     * @param context identifies the request
     */
    public void readIndex(Bytes context) {
        handle(Message.of(MessageType.READ_INDEX)
                .entries(List.of(new Entry(0, 0, EntryType.NORMAL, context)))
                .build());
    }

    /**
     * Transfers leadership, or forwards the request to the leader.
     *
     * @param transferee the member that shall become leader
     */
    public void transferLeader(long transferee) {
        handle(Message.of(MessageType.TRANSFER_LEADER).from(transferee).build());
    }

    /** Makes a leader step down, as if it had lost its quorum. */
    public void stepDown() {
        if (state.isLeader()) {
            roles.becomeFollower(state.term(), Message.NOBODY);
        }
    }

    /** Makes a follower forget its leader, so that it can grant votes immediately. */
    public void forgetLeader() {
        handle(Message.of(MessageType.FORGET_LEADER).build());
    }

    /** Lets a leader go on sending to a member that has waited for {@link LogStorage#droppedEntries}. */
    public void sendMore(long id) {
        Progress progress = state.isLeader() ? state.tracker().progress().get(id) : null;
        if (progress != null) {
            replicator.sendAll(id, progress);
        }
    }

    /** Reports that messages to a member were lost. */
    public void reportUnreachable(long id) {
        handle(Message.of(MessageType.UNREACHABLE).from(id).build());
    }

    /**
     * Reports the end of a snapshot transfer.
     *
     * @param id the receiver
     * @param arrived whether the receiver has the complete snapshot
     */
    public void reportSnapshot(long id, boolean arrived) {
        handle(Message.of(MessageType.SNAPSHOT_STATUS).from(id).reject(!arrived).build());
    }

    /**
     * Returns whether there is work for the driver.
     *
     * @return true if {@link #ready} is not empty
     */
    public boolean hasReady() {
        return readies.hasReady();
    }

    /**
     * Returns the pending work for the driver.
     *
     * @return the work; may be empty
     */
    public Ready ready() {
        return readies.take();
    }

    /** Acknowledges all work of the last {@link Ready}. Not used with asynchronous storage. */
    public void advance() {
        for (Message message : readies.takeStepsOnAdvance()) {
            handle(message);
        }
    }

    /** Returns the role of this member. */
    public Role role() {
        return state.role();
    }

    /**
     * Returns the leader.
     *
     * @return its id, 0 if there is none
     */
    public long leaderId() {
        return state.leader();
    }

    /** Returns the current term. */
    public long term() {
        return state.term();
    }

    /** Returns the index of the last entry. */
    public long lastIndex() {
        return state.log().lastIndex();
    }

    /** Returns the term of the last entry. */
    public long lastTerm() {
        return state.log().lastTerm();
    }

    /** Returns the last entry that every member is known to have; {@link Long#MAX_VALUE} unless this one leads. */
    public long lowestMatchIndex() {
        long[] lowest = {Long.MAX_VALUE};
        if (state.isLeader()) {
            state.tracker().progress().forEach((id, progress) -> lowest[0] = Math.min(lowest[0], progress.match()));
        }
        return lowest[0];
    }

    /** Returns the last term whose election began with a leadership transfer. */
    public long transferTerm() {
        return elections.transferTerm();
    }

    public long commitIndex() {
        return state.log().committed();
    }

    public long appliedIndex() {
        return state.log().applied();
    }

    /**
     * Returns the current configuration.
     *
     * @return voters and learners
     */
    public ConfState confState() {
        return state.tracker().configuration().toConfState();
    }

    /**
     * Returns the progress of all members, this one included, as the leader sees it.
     *
     * @return one element per member; empty if this member is not the leader
     */
    public List<MemberProgress> progress() {
        if (!state.isLeader()) {
            return List.of();
        }
        List<MemberProgress> members = new ArrayList<>();
        state.tracker()
                .progress()
                .forEach((id, progress) -> members.add(new MemberProgress(
                        id,
                        progress.isLearner(),
                        progress.match(),
                        progress.next(),
                        progress.state().toString(),
                        progress.isRecentActive() || id == state.id())));
        return List.copyOf(members);
    }

    /**
     * Returns whether this member can elect itself: it is the only voter, is promotable, and has no configuration
     * change to apply.
     *
     * @return true if a campaign needs no vote of another member
     */
    public boolean canElectItself() {
        return state.isOnlyVoter() && state.isPromotable() && !state.log().hasUnappliedConfChange();
    }

    /**
     * Returns whether the cluster has no other member, not even a learner.
     *
     * @return true if no other member needs entries of this log
     */
    public boolean isOnlyMember() {
        return state.isOnlyVoter() && state.tracker().progress().ids().size() == 1;
    }

    /**
     * Returns whether a committed configuration change is not applied here yet. Other members may already use a later
     * configuration.
     *
     * @return true if there is one
     */
    public boolean hasUnappliedConfChange() {
        return state.log().hasUnappliedConfChange();
    }

    /**
     * Returns whether this member is the leader of a group without other members and has committed an entry of its
     * term. No other member can commit entries or learn about them then.
     *
     * @return true if this member is the first to know about each committed entry
     */
    public boolean leadsSingleMemberCluster() {
        return state.isLeader()
                && state.isOnlyVoter()
                && state.tracker().progress().ids().size() == 1
                && state.hasCommittedInTerm();
    }

    /**
     * Returns whether a snapshot of the leader is being installed. Its configuration is in force already, even while
     * entries before it are still being applied.
     *
     * @return true until the installation is acknowledged
     */
    public boolean hasPendingSnapshot() {
        return state.log().hasPendingSnapshot();
    }

    /**
     * Returns whether an entry of the current term is committed. Before that a leader does not know the commit index of
     * the cluster.
     *
     * @return true if there is one
     */
    public boolean hasCommittedInTerm() {
        return state.hasCommittedInTerm();
    }

    /** Returns the state. Visible for testing. */
    NodeState state() {
        return state;
    }
}
