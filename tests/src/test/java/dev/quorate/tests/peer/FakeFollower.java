/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.peer;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerTransport;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** Follower that grants every vote and acknowledges every entry. Thread-safe. */
final class FakeFollower implements PeerTransport.Receiver {
    private final long id;
    private final PeerTransport transport;
    private final Set<MessageType> receivedTypes = EnumSet.noneOf(MessageType.class);
    private final List<Entry> entries = new ArrayList<>();
    private long commit;
    private int removals;
    private boolean logLost;
    private byte[] snapshot = new byte[0];

    FakeFollower(long id, PeerTransport transport) {
        this.id = id;
        this.transport = transport;
    }

    @Override
    public synchronized void receive(Message message) {
        receivedTypes.add(message.type());
        Message.Builder response;
        switch (message.type()) {
            case PRE_VOTE -> response = Message.of(MessageType.PRE_VOTE_RESPONSE);
            case VOTE -> response = Message.of(MessageType.VOTE_RESPONSE);
            case HEARTBEAT ->
                response = Message.of(MessageType.HEARTBEAT_RESPONSE).context(message.context());
            case APPEND -> {
                if (logLost) {
                    response = Message.of(MessageType.APPEND_RESPONSE)
                            .index(message.index())
                            .reject(true);
                    break;
                }
                entries.addAll(message.entries());
                response = Message.of(MessageType.APPEND_RESPONSE)
                        .index(message.index() + message.entries().size());
            }
            default -> {
                return;
            }
        }
        commit = Math.max(commit, message.commit());
        transport.send(List.of(
                response.term(message.term()).from(id).to(message.from()).build()));
    }

    @Override
    public void receiveSnapshot(Message message, InputStream in) throws IOException {
        byte[] content = in.readAllBytes();
        synchronized (this) {
            receivedTypes.add(message.type());
            snapshot = content;
            logLost = false;
        }
        long index = Objects.requireNonNull(message.snapshot()).index();
        transport.send(List.of(Message.of(MessageType.APPEND_RESPONSE)
                .index(index)
                .term(message.term())
                .from(id)
                .to(message.from())
                .build()));
    }

    /** Simulates the loss of the log, so that the leader has to send a snapshot. */
    synchronized void loseLog() {
        logLost = true;
        entries.clear();
    }

    synchronized byte[] snapshot() {
        return snapshot.clone();
    }

    @Override
    public void unreachable(long memberId) {}

    @Override
    public void snapshotSent(long memberId, boolean arrived) {}

    @Override
    public synchronized void removed() {
        removals++;
    }

    @Override
    public void failed(Throwable cause) {
        throw new AssertionError(cause);
    }

    synchronized Set<MessageType> receivedTypes() {
        return EnumSet.copyOf(receivedTypes);
    }

    synchronized boolean hasEntryContaining(String text) {
        return entries.stream().anyMatch(entry -> entry.data().toUtf8().contains(text));
    }

    synchronized long commit() {
        return commit;
    }

    synchronized int removals() {
        return removals;
    }
}
