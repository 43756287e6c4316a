/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.Set;
import java.util.TreeSet;

/**
 * The latest {@link Verdict} on one member, with what members need to save, exchange and merge it. Immutable. They need
 * no quorum to agree on it, since {@link #merge} gives the same result in any order.
 *
 * @param round counts the verdicts on this member, so that a peer that was away cannot bring back an ended one
 * @param lifted whether an operator has ended it, so that the member still has its data
 * @param majority the members that have outvoted it; empty if it has copied the data of an outvoted member
 */
record VerdictState(long member, long round, long after, long last, long until, boolean lifted, Set<Long> majority) {
    Verdict toVerdict() {
        return new Verdict(member, after, last, until);
    }

    boolean stands() {
        return toVerdict().stands();
    }

    /** Returns whether the range is the whole log, as it is for a hash of all keys. */
    boolean isByHash() {
        return after == 0;
    }

    VerdictState endedAt(long index) {
        return new VerdictState(member, round, after, last, index, false, majority);
    }

    VerdictState asLifted() {
        return new VerdictState(member, round, after, last, last + 1, true, majority);
    }

    VerdictState merge(VerdictState other) {
        if (round != other.round) {
            return round > other.round ? this : other;
        }
        Set<Long> all = new TreeSet<>(majority);
        all.addAll(other.majority);
        // A member may be outvoted, be replaced and be outvoted again before two peers meet. The earlier range wins,
        // and the later difference then begins the next round.
        return new VerdictState(
                member,
                round,
                Math.min(after, other.after),
                Math.min(last, other.last),
                Math.min(until, other.until),
                lifted || other.lifted,
                all);
    }

    String cause(String name) {
        return majority.isEmpty()
                ? "at entry " + last + " of the log, " + name + " has installed a snapshot of an outvoted member"
                : isByHash()
                        ? "at entry " + last + " of the log, " + name + " has other keys than the majority"
                        : Difference.describe(after, last, name, "the majority");
    }

    void write(ProtoWriter out) {
        out.varint(1, member).varint(2, after).varint(3, last).varint(4, until);
        majority.forEach(id -> out.varint(5, id));
        out.bool(6, lifted).varint(7, round);
    }

    static VerdictState read(ProtoReader in) {
        Set<Long> majority = new TreeSet<>();
        long[] fields = ComparisonRecord.numbers(in, majority);
        return new VerdictState(fields[1], fields[7], fields[2], fields[3], fields[4], fields[6] != 0, majority);
    }
}
