/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Begins and ends the verdicts in a member's record. ADR 0045 has the reasons for these rules.
 *
 * @param own the record to change
 * @param peers the latest record of each peer that has answered; null for release 0.0.7, which sends none
 * @param members the current members
 */
record VerdictRules(ComparisonRecord own, Map<Long, @Nullable ComparisonRecord> peers, Set<Long> members) {
    private static final int ENDED_MAX = 16;

    void apply(LongPredicate removed, long appliedIndex) {
        own.pendingSnapshots.keySet().removeIf(index -> index <= appliedIndex);
        own.verdicts.replaceAll((id, one) -> one.stands() && id != own.owner && removed.test(id)
                ? one.endedAt(Math.max(appliedIndex, one.last()) + 1)
                : one);
        own.matchedPeers.keySet().removeIf(removed::test);
        for (VerdictState one : own.verdicts.values()) {
            ComparisonRecord theirs = recordOf(one.member());
            if (own.stillDiffers(one) && theirs != null && theirs.snapshotIndex > one.last()) {
                own.matchedPeers.put(one.member(), one.last()); // ends the difference, but predates the peer's epoch
            }
        }
        followSnapshot();
        own.differences.values().removeIf(one -> removed.test(one.peer()) || isSettled(one));
        for (Difference one : own.differences.values()) {
            count(one.peer(), one, Stream.concat(Stream.of(own.owner), one.agreeing().stream()));
            count(
                    own.owner,
                    one,
                    own.differences.values().stream().filter(one::isLike).map(Difference::peer));
        }
        followSnapshot(); // a new verdict may concern the former data, or the sender
        List<VerdictState> oldest = own.verdicts.values().stream()
                .filter(one -> !one.stands())
                .sorted(Comparator.comparingLong(VerdictState::until).reversed())
                .skip(ENDED_MAX)
                .toList();
        own.verdicts.values().removeAll(oldest);
    }

    /** After a snapshot, ends the verdict on this member's former data, and inherits any verdict on the sender. */
    private void followSnapshot() {
        long index = own.snapshotIndex;
        VerdictState mine = own.verdicts.computeIfPresent(
                own.owner,
                (id, one) ->
                        one.stands() && (index > one.last() || isInheritedInError(one)) ? one.endedAt(index) : one);
        VerdictState sender = verdictOnSender(own);
        if (sender != null && index >= sender.last() && (mine == null || mine.until() <= index)) {
            own.begin(own.owner, sender.after(), index, Set.of());
        }
    }

    /** A member can learn the verdict on its sender before it learns that the sender already had new data. */
    private boolean isInheritedInError(VerdictState mine) {
        VerdictState ended = own.verdicts.get(own.snapshotSender);
        ComparisonRecord sender = peers.get(own.snapshotSender);
        return mine.majority().isEmpty()
                && ended != null
                && !ended.lifted()
                && sender != null
                && sender.snapshotIndex == ended.until()
                && ended.until() < own.snapshotIndex;
    }

    /** Returns the verdict on the data from which a member has got its last snapshot. */
    private @Nullable VerdictState verdictOnSender(ComparisonRecord member) {
        VerdictState verdict = own.verdicts.get(member.snapshotSender);
        return verdict != null && !verdict.lifted() && member.snapshotIndex < verdict.until() ? verdict : null;
    }

    /** Returns whether the outvoted side has new data, or one side has copied the other after a lifted verdict. */
    private boolean isSettled(Difference difference) {
        long peer = difference.peer();
        boolean copied = hasCopied(own.owner, peer, difference) || hasCopied(peer, own.owner, difference);
        return Stream.of(own.owner, peer)
                .flatMap(id -> Stream.ofNullable(own.verdicts.get(id)))
                .anyMatch(one -> one.lifted() ? copied : isBeforeReplacement(one.member(), difference));
    }

    private boolean hasCopied(long member, long sender, Difference difference) {
        ComparisonRecord record = recordOf(member);
        return record != null && record.snapshotSender == sender && record.snapshotIndex >= difference.last();
    }

    /** Begins a verdict if a majority of the members has written the same other rows, and may vote. */
    private void count(long odd, Difference range, Stream<Long> others) {
        long began = Math.min(range.after(), firstDifferenceOf(odd));
        VerdictState known = own.verdicts.get(odd);
        if (!members.contains(odd) || (known != null && known.until() > began)) {
            return;
        }
        Set<Long> votes = others.filter(id -> mayVote(id, began)).collect(Collectors.toCollection(TreeSet::new));
        votes.removeIf(id -> Stream.ofNullable(recordOf(id)).anyMatch(record -> record.stillDiffers(known)));
        if (odd != own.owner
                && votes.stream().map(this::recordOf).anyMatch(one -> one != null && one.snapshotIndex > 0)) {
            // A peer that has not compared yet may find that the difference began before that snapshot.
            votes.removeIf(id -> {
                ComparisonRecord record = recordOf(id);
                return record != null && !record.differences.containsKey(odd);
            });
        }
        if (2 * votes.size() > members.size()) {
            own.begin(odd, range.after(), range.last(), votes);
        }
    }

    /** Returns the entry before the first known difference between a member and any other. */
    private long firstDifferenceOf(long member) {
        return members.stream()
                .flatMap(id -> Stream.ofNullable(recordOf(id))
                        .flatMap(record -> record.differences.values().stream())
                        .filter(one -> id == member || one.peer() == member))
                .filter(one -> !isBeforeReplacement(member, one))
                .mapToLong(Difference::after)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** The record of a peer that is down may still have a difference from data that is gone. */
    private boolean isBeforeReplacement(long member, Difference difference) {
        VerdictState verdict = own.verdicts.get(member);
        return verdict != null && !verdict.lifted() && !verdict.stands() && verdict.until() > difference.after();
    }

    private boolean mayVote(long member, long began) {
        ComparisonRecord record = recordOf(member);
        if (!members.contains(member) || own.isOutvoted(member)) {
            return false;
        } else if (record == null) {
            return peers.containsKey(member);
        }
        VerdictState sender = verdictOnSender(record);
        return record.snapshotIndex <= began
                && (sender == null || sender.majority().contains(member));
    }

    private @Nullable ComparisonRecord recordOf(long member) {
        return member == own.owner ? own : peers.get(member);
    }
}
