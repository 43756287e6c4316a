/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.GuardedReceiver;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerTransport.Receiver;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongPredicate;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Passes messages from other members to the receiver. Drops messages from removed members, messages to other members,
 * and types that a member must not send over a stream. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code EtcdServer.Process} in {@code etcdserver/server.go}.
 */
@API(status = API.Status.INTERNAL)
public final class InboundMessageFilter {
    private static final Logger LOG = Logs.of(InboundMessageFilter.class);

    /** Types that a follower forwards to the leader with the original sender. */
    private static final Set<MessageType> FORWARDED =
            EnumSet.of(MessageType.PROPOSE, MessageType.READ_INDEX, MessageType.TRANSFER_LEADER);

    private final long localId;
    private final Set<Long> removedMembers = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean localRemovalReported = new AtomicBoolean();
    private volatile @Nullable GuardedReceiver receiver;
    private volatile LongPredicate senderCheck = sender -> true;
    private volatile boolean closed;

    /**
     * Creates a filter without a receiver.
     *
     * @param localId id of this member
     */
    public InboundMessageFilter(long localId) {
        this.localId = localId;
    }

    /** Sets the receiver. Must be called before the first message arrives. */
    public void open(Receiver target) {
        receiver = new GuardedReceiver(target);
    }

    void checkSenders(LongPredicate check) {
        senderCheck = check;
    }

    /** Called when a process has connected with the id of this cluster. Closes this filter if it fails the check. */
    public void connected(long senderId) {
        if (!closed && !senderCheck.test(senderId)) {
            close();
        }
    }

    void removeMember(long memberId) {
        removedMembers.add(memberId);
    }

    void addMember(long memberId) {
        removedMembers.remove(memberId);
    }

    /**
     * Returns whether a member was removed from the cluster.
     *
     * @return true if its messages are rejected
     */
    public boolean isRemoved(long memberId) {
        return removedMembers.contains(memberId);
    }

    /** Drops all messages from now on. */
    void close() {
        closed = true;
    }

    /**
     * Returns whether the transport was closed.
     *
     * @return true if all messages are dropped
     */
    public boolean isClosed() {
        return closed;
    }

    /**
     * Processes messages from the stream of a peer.
     *
     * @param peerId the peer at the other end of the stream
     * @param messages messages in the order in which they arrived
     */
    public void receive(long peerId, List<Message> messages) {
        List<Message> accepted = new ArrayList<>(messages.size());
        for (int i = 0; i < messages.size(); i++) {
            Message message = messages.get(i);
            if (hasValidSender(peerId, message) && reject(message).isEmpty() && !closed && hasValidType(message)) {
                accepted.add(message);
            }
        }
        if (!accepted.isEmpty()) {
            receiver().receive(accepted);
        }
    }

    /**
     * Processes a message that arrived outside of a stream.
     *
     * @return the reason for the sender if the message is rejected
     */
    public Optional<String> receive(Message message) {
        Optional<String> rejected = reject(message);
        if (rejected.isEmpty() && !closed && hasValidType(message)) {
            receiver().receive(message);
        }
        return rejected;
    }

    private boolean hasValidSender(long peerId, Message message) {
        if (message.from() != peerId && !FORWARDED.contains(message.type())) {
            LOG.atWarn()
                    .addKeyValue("local-member-id", Long.toHexString(localId))
                    .addKeyValue("remote-peer-id", Long.toHexString(peerId))
                    .addKeyValue("from", Long.toHexString(message.from()))
                    .addKeyValue("message-type", message.type().wireName())
                    .log("dropped Raft message with the sender id of another member");
            return false;
        }
        return true;
    }

    private boolean hasValidType(Message message) {
        if (message.type().isLocal() || message.type() == MessageType.SNAPSHOT) {
            LOG.atWarn()
                    .addKeyValue("local-member-id", Long.toHexString(localId))
                    .addKeyValue("from", Long.toHexString(message.from()))
                    .addKeyValue("message-type", message.type().wireName())
                    .log("dropped Raft message of unexpected type");
            return false;
        }
        return true;
    }

    /**
     * Checks sender and receiver of a message.
     *
     * @return the reason for the sender if the message is rejected
     */
    public Optional<String> reject(Message message) {
        if (isRemoved(message.from())) {
            LOG.atWarn()
                    .addKeyValue("local-member-id", Long.toHexString(localId))
                    .addKeyValue("removed-member-id", Long.toHexString(message.from()))
                    .log("rejected Raft message from removed member");
            return Optional.of("cannot process message from removed member");
        }
        if (message.to() != localId) {
            LOG.atWarn()
                    .addKeyValue("local-member-id", Long.toHexString(localId))
                    .addKeyValue("mismatch-member-id", Long.toHexString(message.to()))
                    .log("rejected Raft message to mismatch member");
            return Optional.of("cannot process message to mismatch member");
        }
        return Optional.empty();
    }

    /** Reports to the receiver, once, that this member was removed. Called when another member has answered so. */
    public void localMemberRemoved() {
        if (!closed && localRemovalReported.compareAndSet(false, true)) {
            receiver().removed();
        }
    }

    /**
     * Returns the receiver.
     *
     * @throws NullPointerException if the transport was not started
     */
    public GuardedReceiver receiver() {
        return Objects.requireNonNull(receiver, "the transport is not started");
    }
}
