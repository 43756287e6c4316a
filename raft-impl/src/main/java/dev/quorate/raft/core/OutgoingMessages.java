/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.ArrayList;
import java.util.List;

/**
 * Queue of outgoing messages. Votes and acknowledgements promise that something is durable, so they are sent only after
 * the log has been written. All other messages are sent immediately.
 *
 * <p>This includes messages of this member to itself: a leader counts its own log, and a candidate its own vote, only
 * once they are durable.
 */
final class OutgoingMessages {
    private final NodeState state;
    private List<Message> messages = new ArrayList<>();
    private List<Message> afterAppend = new ArrayList<>();
    private List<Ready.ReadState> readStates = new ArrayList<>();

    OutgoingMessages(NodeState state) {
        this.state = state;
    }

    /** Creates a message from this member in its current term. */
    Message.Builder message(MessageType type, long to) {
        return Message.of(type).from(state.id()).to(to).term(state.term());
    }

    void send(Message.Builder builder) {
        send(builder.build());
    }

    void send(Message message) {
        switch (message.type()) {
            case APPEND_RESPONSE, VOTE_RESPONSE, PRE_VOTE_RESPONSE -> afterAppend.add(message);
            default -> {
                if (message.to() == state.id()) {
                    throw new IllegalStateException("message to itself: " + message);
                }
                messages.add(message);
            }
        }
        state.trace().message(TraceListener.Kind.SEND, message);
    }

    /** Forwards a message to the leader. A proposal or a read has a term only if its origin has given it one. */
    void forward(Message message) {
        boolean termless = message.type() == MessageType.PROPOSE || message.type() == MessageType.READ_INDEX;
        send(message.toBuilder()
                .to(state.leader())
                .from(message.from() == Message.NOBODY ? state.id() : message.from())
                .term(termless ? message.term() : state.term()));
    }

    void read(Ready.ReadState read) {
        readStates.add(read);
    }

    boolean isEmpty() {
        return messages.isEmpty() && afterAppend.isEmpty() && readStates.isEmpty();
    }

    /** Returns the messages to send immediately. The caller owns the list. */
    List<Message> takeMessages() {
        List<Message> taken = messages;
        messages = new ArrayList<>();
        return taken;
    }

    /** Returns the messages to send after the log has been written. The caller owns the list. */
    List<Message> takeAfterAppend() {
        List<Message> taken = afterAppend;
        afterAppend = new ArrayList<>();
        return taken;
    }

    List<Ready.ReadState> takeReadStates() {
        if (readStates.isEmpty()) {
            return List.of();
        }
        List<Ready.ReadState> taken = readStates;
        readStates = new ArrayList<>();
        return taken;
    }
}
