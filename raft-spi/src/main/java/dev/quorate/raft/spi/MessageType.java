/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.util.EnumSet;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * Type of a {@link Message}, with the fields that it uses. {@link #ordinal()} is the number in
 * {@code raftpb.MessageType}.
 *
 * <p>Messages marked as local are never sent over the network. Source: etcd-io/raft v3.7.0, {@code doc.go}.
 */
@API(status = API.Status.STABLE)
public enum MessageType {
    /** Local: starts an election. */
    HUP("MsgHup"),
    /** Local: makes the leader send heartbeats. */
    BEAT("MsgBeat"),
    /** Proposes {@code entries}, which have only type and data. Has no term. */
    PROPOSE("MsgProp"),
    /** Appends {@code entries} after the entry at {@code index} with {@code logTerm}. Contains the commit index. */
    APPEND("MsgApp"),
    /**
     * Acknowledges all entries up to {@code index}. If {@code reject} is set, the log does not match at {@code index},
     * and {@code rejectHint} with {@code logTerm} is the next candidate for a match.
     */
    APPEND_RESPONSE("MsgAppResp"),
    /** Requests a vote. The last entry of the candidate has {@code logTerm} and {@code index}. */
    VOTE("MsgVote"),
    /** Grants a vote, or denies it if {@code reject} is set. */
    VOTE_RESPONSE("MsgVoteResp"),
    /** Sends {@code snapshot} to a follower that needs entries that were deleted. */
    SNAPSHOT("MsgSnap"),
    /** Heartbeat of the leader. {@code commit} is limited to the follower's log; {@code context} identifies a read. */
    HEARTBEAT("MsgHeartbeat"),
    /** Response to a heartbeat, with its {@code context}. */
    HEARTBEAT_RESPONSE("MsgHeartbeatResp"),
    /** Local: a message to {@code from} was lost. */
    UNREACHABLE("MsgUnreachable"),
    /** Local: the snapshot to {@code from} was saved there, or has failed if {@code reject} is set. */
    SNAPSHOT_STATUS("MsgSnapStatus"),
    /** Local: makes the leader check whether a quorum is active. */
    CHECK_QUORUM("MsgCheckQuorum"),
    /** Requests a transfer of leadership to {@code from}. */
    TRANSFER_LEADER("MsgTransferLeader"),
    /** Makes the receiver start an election immediately. */
    TIMEOUT_NOW("MsgTimeoutNow"),
    /** Requests a read index. The data of the only entry identify the request. Has no term. */
    READ_INDEX("MsgReadIndex"),
    /** Response with the read {@code index} and the entries of the request. */
    READ_INDEX_RESPONSE("MsgReadIndexResp"),
    /** Asks whether the receiver would grant a vote in the next term. */
    PRE_VOTE("MsgPreVote"),
    /** Response to a pre-vote. */
    PRE_VOTE_RESPONSE("MsgPreVoteResp"),
    /**
     * Local, to {@link Message#LOG_STORAGE}: persists {@code entries}, {@code snapshot} and the hard state
     * ({@code term}, {@code vote}, {@code commit}) if it is not 0, then delivers {@code responses}.
     */
    STORAGE_APPEND("MsgStorageAppend"),
    /** Local: {@code snapshot} and the log up to {@code index} with {@code logTerm} are durable. */
    STORAGE_APPEND_RESPONSE("MsgStorageAppendResp"),
    /** Local, to {@link Message#STATE_MACHINE}: applies {@code entries}, then delivers {@code responses}. */
    STORAGE_APPLY("MsgStorageApply"),
    /** Local: {@code entries} were applied. */
    STORAGE_APPLY_RESPONSE("MsgStorageApplyResp"),
    /** Local: makes a follower forget its leader, but not its term and vote. */
    FORGET_LEADER("MsgForgetLeader");

    private static final Set<MessageType> LOCAL = EnumSet.of(
            HUP,
            BEAT,
            UNREACHABLE,
            SNAPSHOT_STATUS,
            CHECK_QUORUM,
            STORAGE_APPEND,
            STORAGE_APPEND_RESPONSE,
            STORAGE_APPLY,
            STORAGE_APPLY_RESPONSE);
    private static final Set<MessageType> RESPONSES = EnumSet.of(
            APPEND_RESPONSE,
            VOTE_RESPONSE,
            HEARTBEAT_RESPONSE,
            UNREACHABLE,
            READ_INDEX_RESPONSE,
            PRE_VOTE_RESPONSE,
            STORAGE_APPEND_RESPONSE,
            STORAGE_APPLY_RESPONSE);

    private final String wireName;

    MessageType(String wireName) {
        this.wireName = wireName;
    }

    /**
     * Returns the name in {@code raftpb}.
     *
     * @return for example {@code MsgApp}
     */
    public String wireName() {
        return wireName;
    }

    /**
     * Returns whether messages of this type are never sent over the network.
     *
     * @return true if they are local
     */
    public boolean isLocal() {
        return LOCAL.contains(this);
    }

    /** Returns whether this type is a response. Responses from non-members are ignored. */
    public boolean isResponse() {
        return RESPONSES.contains(this);
    }
}
