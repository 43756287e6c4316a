/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot;

import dev.quorate.api.model.Member;
import dev.quorate.membership.AutopilotDecision.Peer;
import dev.quorate.raft.spi.MemberProgress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Tracks, for one term, when the leader last heard from each member and when each last lagged. Not thread-safe. */
final class MemberContacts {
    final long term;
    private final long leaderId;
    private final long electionMillis;
    private Map<Long, Contact> contacts = Map.of();
    private long commitIndex; // at the previous sample

    /** When a member was last heard, and last lagged behind. Both times start at the first sample of the term. */
    private record Contact(boolean heard, long heardMillis, long behindMillis) {}

    MemberContacts(long term, long leaderId, long electionMillis) {
        this.term = term;
        this.leaderId = leaderId;
        this.electionMillis = electionMillis;
    }

    /**
     * Adds the progress that Raft reports now, and returns the state of each member.
     *
     * @param applied the members that have applied their log
     */
    List<Peer> sample(List<Member> members, List<MemberProgress> progress, Set<Long> applied, long commit, long now) {
        Map<Long, Contact> next = new HashMap<>();
        for (MemberProgress one : progress) {
            Contact last = contacts.getOrDefault(one.memberId(), new Contact(false, now, now));
            boolean active = one.active() || one.memberId() == leaderId;
            boolean keepsUp = one.matchIndex() >= Math.max(1, commitIndex);
            next.put(
                    one.memberId(),
                    new Contact(
                            last.heard || active, active ? now : last.heardMillis, keepsUp ? last.behindMillis : now));
        }
        contacts = next;
        commitIndex = commit;
        return members.stream()
                .map(member -> {
                    Contact contact = next.getOrDefault(member.id(), new Contact(false, now, now));
                    long silent = now - contact.heardMillis;
                    return new Peer(
                            member,
                            contact.heard && silent < electionMillis,
                            silent,
                            applied.contains(member.id()) ? now - contact.behindMillis : 0);
                })
                .toList();
    }
}
