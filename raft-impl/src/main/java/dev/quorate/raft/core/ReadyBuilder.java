/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.Snapshot;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects everything that is new since the last {@link Ready} into the next one.
 *
 * <p>Source: etcd-io/raft v3.7.0, {@code rawnode.go}.
 */
final class ReadyBuilder {
    private final NodeState state;
    private final OutgoingMessages outbox;
    private final boolean async;
    private Ready.SoftState lastSoftState;
    private HardState lastHardState;

    /**
     * With synchronous storage: the messages that {@link RaftCore#advance} steps in place of the responses of the
     * storage.
     */
    private final List<Message> stepsOnAdvance = new ArrayList<>();

    ReadyBuilder(NodeState state, OutgoingMessages outbox) {
        this.state = state;
        this.outbox = outbox;
        async = state.settings().asyncStorage();
        lastSoftState = softState();
        lastHardState = state.hardState();
    }

    private Ready.SoftState softState() {
        return new Ready.SoftState(state.leader(), state.role());
    }

    private boolean hasNewHardState() {
        return state.term() != lastHardState.term()
                || state.vote() != lastHardState.vote()
                || state.log().committed() != lastHardState.commit();
    }

    private boolean hasNewSoftState() {
        return state.leader() != lastSoftState.leader() || state.role() != lastSoftState.role();
    }

    boolean hasReady() {
        return hasNewSoftState()
                || hasNewHardState()
                || state.log().unstable().nextSnapshot() != null
                || !outbox.isEmpty()
                || state.log().unstable().hasNextEntries()
                || state.log().hasNextCommitted(!async);
    }

    Ready take() {
        if (!stepsOnAdvance.isEmpty()) {
            throw new IllegalStateException("the last Ready was not advanced");
        }
        HardState hardState = hasNewHardState() ? state.hardState() : null;
        Snapshot snapshot = state.log().unstable().nextSnapshot();
        List<Entry> entries = state.log().unstable().nextEntries();
        List<Entry> committed = state.log().nextCommitted(!async);
        boolean mustSync =
                !entries.isEmpty() || state.vote() != lastHardState.vote() || state.term() != lastHardState.term();
        List<Message> messages = outbox.takeMessages();
        if (async) {
            addStorageMessages(messages, hardState, entries, snapshot, committed);
        } else {
            addAfterAppend(messages, snapshot, committed);
        }
        Ready ready = new Ready(
                hasNewSoftState() ? softState() : null,
                hardState,
                outbox.takeReadStates(),
                entries,
                snapshot,
                committed,
                messages,
                mustSync);
        accept(ready);
        return ready;
    }

    private void accept(Ready ready) {
        if (ready.softState() != null) {
            lastSoftState = ready.softState();
        }
        if (ready.hardState() != null) {
            lastHardState = ready.hardState();
        }
        state.log().unstable().acceptInProgress();
        if (!ready.committedEntries().isEmpty()) {
            state.log().acceptApplying(ready.committedEntries(), !async);
        }
    }

    private void addStorageMessages(
            List<Message> messages,
            @Nullable HardState hardState,
            List<Entry> entries,
            @Nullable Snapshot snapshot,
            List<Entry> committed) {
        List<Message> responses = outbox.takeAfterAppend();
        if (!entries.isEmpty() || hardState != null || snapshot != null || !responses.isEmpty()) {
            Message.Builder append = Message.of(MessageType.STORAGE_APPEND)
                    .to(Message.LOG_STORAGE)
                    .from(state.id())
                    .entries(entries)
                    .snapshot(snapshot);
            if (hardState != null) {
                append.term(hardState.term()).vote(hardState.vote()).commit(hardState.commit());
            }
            if (needsAppendResponse(snapshot)) {
                // Must be the last response: the previous ones need the terms of entries that this one removes from
                // memory.
                responses.add(appendResponse(snapshot));
            }
            messages.add(append.responses(responses).build());
        }
        if (!committed.isEmpty()) {
            messages.add(Message.of(MessageType.STORAGE_APPLY)
                    .to(Message.STATE_MACHINE)
                    .from(state.id())
                    .entries(committed)
                    .responses(List.of(applyResponse(committed)))
                    .build());
        }
    }

    private void addAfterAppend(List<Message> messages, @Nullable Snapshot snapshot, List<Entry> committed) {
        for (Message message : outbox.takeAfterAppend()) {
            (message.to() == state.id() ? stepsOnAdvance : messages).add(message);
        }
        if (needsAppendResponse(snapshot)) {
            stepsOnAdvance.add(appendResponse(snapshot));
        }
        if (!committed.isEmpty()) {
            stepsOnAdvance.add(applyResponse(committed));
        }
    }

    private boolean needsAppendResponse(@Nullable Snapshot snapshot) {
        return state.log().unstable().hasEntries() || snapshot != null;
    }

    /**
     * Creates the acknowledgement for all entries that were handed out so far. It accompanies each write while there
     * are unstable entries, not only the write of these entries.
     *
     * <p>The reason is that an acknowledgement of an earlier term is ignored: a second leader may have replaced the
     * entries and a third one may have restored them, while the writes in between are still in progress. Each new term
     * causes a write, and the acknowledgement of that write counts.
     */
    private Message appendResponse(@Nullable Snapshot snapshot) {
        Message.Builder response = Message.of(MessageType.STORAGE_APPEND_RESPONSE)
                .to(state.id())
                .from(Message.LOG_STORAGE)
                .term(state.term())
                .snapshot(snapshot);
        if (state.log().unstable().hasEntries()) {
            response.at(state.log().lastTerm(), state.log().lastIndex());
        }
        return response.build();
    }

    private Message applyResponse(List<Entry> committed) {
        return Message.of(MessageType.STORAGE_APPLY_RESPONSE)
                .to(state.id())
                .from(Message.STATE_MACHINE)
                .entries(committed)
                .build();
    }

    /** Returns the messages to step now that the last {@link Ready} is processed. */
    List<Message> takeStepsOnAdvance() {
        if (async) {
            throw new IllegalStateException("advance must not be called with asynchronous storage");
        }
        List<Message> steps = List.copyOf(stepsOnAdvance);
        stepsOnAdvance.clear();
        return steps;
    }
}
