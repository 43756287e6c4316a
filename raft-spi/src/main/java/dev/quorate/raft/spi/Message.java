/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Raft message between members, or between the Raft core and its own log and state machine. The components are the
 * fields of {@code raftpb.Message}. Immutable. Ids are unsigned. Unused components are 0, empty or null.
 *
 * <p>All types share one record, as on the wire: the peer protocol also carries fields that a type does not use, and
 * decoding a message must not lose them.
 *
 * @param type type of the message, which determines the fields in use
 * @param to the receiver: a member, {@link #LOG_STORAGE} or {@link #STATE_MACHINE}
 * @param from the sender
 * @param term term of the sender; 0 if the message has none
 * @param logTerm term of the entry at {@code index}
 * @param index index of an entry; its meaning depends on the type
 * @param entries entries in order
 * @param snapshot the snapshot; null for none
 * @param reject whether the sender rejects a request
 * @param rejectHint highest index at which the logs may match
 * @param context opaque data that the response returns
 * @param vote vote of the sender
 * @param responses messages to deliver when this one was processed; local messages only
 */
@API(status = API.Status.STABLE)
// More than seven components: fields of raftpb.Message
public record Message(
        MessageType type,
        long to,
        long from,
        long term,
        long logTerm,
        long index,
        List<Entry> entries,
        long commit,
        @Nullable Snapshot snapshot,
        boolean reject,
        long rejectHint,
        Bytes context,
        long vote,
        List<Message> responses) {
    /** Id that stands for no member. */
    public static final long NOBODY = 0;

    /** Id of the log storage as receiver and sender of local messages. */
    public static final long LOG_STORAGE = -1;

    /** Id of the state machine as receiver and sender of local messages. */
    public static final long STATE_MACHINE = -2;

    /**
     * Returns whether an id is that of the log storage or the state machine.
     *
     * @return false for members
     */
    public static boolean isStorage(long id) {
        return id == LOG_STORAGE || id == STATE_MACHINE;
    }

    /**
     * Returns a builder for a new message.
     *
     * @return a builder without further fields
     */
    public static Builder of(MessageType type) {
        return new Builder(type);
    }

    /**
     * Returns a builder for a modified copy.
     *
     * @return a builder with all fields of this message
     */
    public Builder toBuilder() {
        return new Builder(type)
                .to(to)
                .from(from)
                .term(term)
                .at(logTerm, index)
                .entries(entries)
                .commit(commit)
                .snapshot(snapshot)
                .reject(reject)
                .rejectHint(rejectHint)
                .context(context)
                .vote(vote)
                .responses(responses);
    }

    /** Builder of messages. Not thread-safe. Does not copy lists, so they must not be modified afterwards. */
    public static final class Builder {
        private MessageType type;
        private long to;
        private long from;
        private long term;
        private long logTerm;
        private long index;
        private List<Entry> entries = List.of();
        private long commit;
        private @Nullable Snapshot snapshot;
        private boolean reject;
        private long rejectHint;
        private Bytes context = Bytes.EMPTY;
        private long vote;
        private List<Message> responses = List.of();

        private Builder(MessageType type) {
            this.type = type;
        }

        /** Sets {@link Message#type}. */
        public Builder type(MessageType type) {
            this.type = type;
            return this;
        }

        /**
         * Sets {@link Message#to}.
         *
         * @param to the receiver
         */
        public Builder to(long to) {
            this.to = to;
            return this;
        }

        /**
         * Sets {@link Message#from}.
         *
         * @param from the sender
         */
        public Builder from(long from) {
            this.from = from;
            return this;
        }

        /**
         * Sets {@link Message#term}.
         *
         * @param term term of the sender
         */
        public Builder term(long term) {
            this.term = term;
            return this;
        }

        /**
         * Sets {@link Message#index}.
         *
         * @param index index of an entry
         */
        public Builder index(long index) {
            this.index = index;
            return this;
        }

        /**
         * Sets {@link Message#entries}.
         *
         * @param entries entries in order
         */
        public Builder entries(List<Entry> entries) {
            this.entries = entries;
            return this;
        }

        /**
         * Sets {@link Message#commit}.
         *
         * @param commit commit index
         */
        public Builder commit(long commit) {
            this.commit = commit;
            return this;
        }

        /**
         * Sets {@link Message#snapshot}.
         *
         * @param snapshot the snapshot; null for none
         */
        public Builder snapshot(@Nullable Snapshot snapshot) {
            this.snapshot = snapshot;
            return this;
        }

        /**
         * Sets {@link Message#reject}.
         *
         * @param reject whether the sender rejects a request
         */
        public Builder reject(boolean reject) {
            this.reject = reject;
            return this;
        }

        /**
         * Sets {@link Message#rejectHint}.
         *
         * @param rejectHint highest index at which the logs may match
         */
        public Builder rejectHint(long rejectHint) {
            this.rejectHint = rejectHint;
            return this;
        }

        /**
         * Sets {@link Message#context}.
         *
         * @param context opaque data that the response returns
         */
        public Builder context(Bytes context) {
            this.context = context;
            return this;
        }

        /**
         * Sets {@link Message#vote}.
         *
         * @param vote vote of the sender
         */
        public Builder vote(long vote) {
            this.vote = vote;
            return this;
        }

        /**
         * Sets {@link Message#responses}.
         *
         * @param responses messages to deliver when this one was processed
         */
        public Builder responses(List<Message> responses) {
            this.responses = responses;
            return this;
        }

        /**
         * Sets {@link Message#logTerm} and {@link Message#index}.
         *
         * @param logTerm term of the entry
         * @param index index of the entry
         */
        public Builder at(long logTerm, long index) {
            this.logTerm = logTerm;
            this.index = index;
            return this;
        }

        /** Returns the message. */
        public Message build() {
            return new Message(
                    type,
                    to,
                    from,
                    term,
                    logTerm,
                    index,
                    entries,
                    commit,
                    snapshot,
                    reject,
                    rejectHint,
                    context,
                    vote,
                    responses);
        }
    }
}
