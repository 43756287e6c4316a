/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.node.ProposalQueue.Change;
import dev.quorate.raft.node.ProposalQueue.Proposal;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/**
 * The proposals that this member has forwarded to the leader of one term, and has not seen applied (ADR 0010).
 *
 * <p>They carry that term, and a leader appends them in that term or never. The terms of a log only rise. So once an
 * entry of a later term is applied, the proposals that remain will never be committed, and can be proposed again.
 *
 * <p>Forgetting a proposal is always safe: its outcome is then unknown. Confined to the thread that runs the mailbox.
 */
final class ForwardedProposals {
    /** In {@code rejectHint} of a leader's messages, which etcd and release 0.0.5 neither set nor read there. */
    private static final long CHECKS_TERM = 1;

    private final int waitTicksMax;
    private final Map<Key, Sent> sent = new LinkedHashMap<>(); // in the order of forwarding
    private final IdentityHashMap<Proposal, Long> retried = new IdentityHashMap<>(); // with the first attempt's tick
    private long markedTerm; // the latest term whose leader has said that it checks the term of a proposal
    private long comparingTerm; // the same for the checked index of a configuration change
    private long term; // of all proposals in sent
    private long bytes;
    private long now; // ticks since the start

    /** The hash code of {@link Bytes} is too slow for large commands. */
    private record Key(Bytes data, int hash) {
        static Key of(Bytes data) {
            CRC32C crc = new CRC32C();
            crc.update(data.sharedArray(), data.sharedOffset(), data.length());
            return new Key(data, (int) crc.getValue());
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Key key && hash == key.hash && data.equals(key.data);
        }

        @Override
        public int hashCode() {
            return hash;
        }
    }

    private record Sent(Proposal proposal, long tick) {}

    ForwardedProposals(int waitTicksMax) {
        this.waitTicksMax = waitTicksMax;
    }

    /**
     * Lets an outgoing message of a leader say that this leader checks the term of a proposal. The field
     * {@code reject}, which is otherwise unused in these messages, says that it also compares the checked index of a
     * change.
     */
    static Message marked(Message message) {
        return isOfLeader(message)
                ? message.toBuilder().rejectHint(CHECKS_TERM).reject(true).build()
                : message;
    }

    private static boolean isOfLeader(Message message) {
        return message.type() == MessageType.APPEND || message.type() == MessageType.HEARTBEAT;
    }

    /** Called for each message of another member. */
    void received(Message message) {
        if (message.rejectHint() == CHECKS_TERM && isOfLeader(message)) {
            markedTerm = Math.max(markedTerm, message.term());
            comparingTerm = message.reject() ? Math.max(comparingTerm, message.term()) : comparingTerm;
        }
    }

    /** Returns whether the leader of a term appends a proposal with that term in no other one. */
    boolean isCheckedIn(long leaderTerm) {
        return markedTerm == leaderTerm;
    }

    /** Returns whether new proposals have to wait, because earlier ones may be proposed again. */
    boolean blocks(long currentTerm) {
        return term != currentTerm && !sent.isEmpty();
    }

    long bytes() {
        return bytes;
    }

    void add(Proposal proposal, long leaderTerm) {
        Key key = Key.of(proposal.data());
        if (sent.containsKey(key)) {
            forget(); // the log would not show which of the two it has
        }
        Long first = retried.isEmpty() ? null : retried.remove(proposal);
        term = leaderTerm;
        bytes += key.data.length();
        sent.put(key, new Sent(proposal, first == null ? now : first));
    }

    /** Called for each applied entry. Returns the proposals that will never be committed, in their order. */
    List<Proposal> applied(Entry entry) {
        if (sent.isEmpty() || entry.term() < term) {
            return List.of();
        } else if (entry.term() > term) {
            List<Proposal> unapplied =
                    sent.values().stream().map(Sent::proposal).toList();
            sent.values().forEach(one -> retried.put(one.proposal(), one.tick()));
            forget();
            return unapplied;
        }
        Key key = Key.of(entry.data());
        while (sent.containsKey(key)) {
            removeOldest(); // earlier proposals were lost on the way, and a retry would apply them after this one
        }
        return List.of();
    }

    /** Forgets the proposals whose callers have timed out. */
    void tick(boolean queueIsEmpty) {
        now++;
        while (!sent.isEmpty() && now - sent.values().iterator().next().tick() >= waitTicksMax) {
            removeOldest();
        }
        if (queueIsEmpty) { // this member leads, and has appended them itself
            retried.clear();
        }
    }

    private void removeOldest() {
        Iterator<Key> keys = sent.keySet().iterator();
        bytes -= keys.next().data.length();
        keys.remove();
    }

    /**
     * Gives up the configuration changes whose check has not seen the change at an index.
     *
     * @return those that will never be committed; the outcome of the others is unknown
     */
    List<Change> supersedeChanges(long index) {
        List<Change> rejected = new ArrayList<>();
        for (Iterator<Sent> all = sent.values().iterator(); all.hasNext(); ) {
            if (all.next().proposal() instanceof Change change && change.checkedIndex() < index) {
                all.remove();
                bytes -= change.data().length();
                if (change.isChecked() && comparingTerm == term) {
                    rejected.add(change);
                }
            }
        }
        return rejected;
    }

    /** Called when this member will not see all entries, as after a snapshot. */
    void forget() {
        sent.clear();
        bytes = 0;
    }
}
