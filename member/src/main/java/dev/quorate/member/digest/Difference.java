/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.digest;

import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.Set;
import java.util.TreeSet;

/**
 * The first range of entries for which a peer has written other rows than this member.
 *
 * @param after the entry before the range
 * @param last the last entry of the range
 * @param peerSum the peer's checksum of the range
 * @param agreeing the peers that have written the same rows as this member
 * @param mutual whether the peer has saved a difference from this member too
 */
record Difference(long peer, long after, long last, long peerSum, Set<Long> agreeing, boolean mutual) {
    Difference withAgreeing(long other) {
        Set<Long> all = new TreeSet<>(agreeing);
        all.add(other);
        return new Difference(peer, after, last, peerSum, all, mutual);
    }

    Difference asMutual() {
        return new Difference(peer, after, last, peerSum, agreeing, true);
    }

    /** Returns whether the two peers have written the same rows. */
    boolean isLike(Difference other) {
        return after == other.after && last == other.last && peerSum == other.peerSum;
    }

    static String describe(long after, long last, String member, String others) {
        String entries = last == after + 1 ? "entry " + last : "the entries " + (after + 1) + " to " + last;
        return "for " + entries + " of the log, " + member + " has written other data than " + others;
    }

    void write(ProtoWriter out) {
        out.varint(1, peer).varint(2, after).varint(3, last).varint(4, peerSum);
        agreeing.forEach(id -> out.varint(5, id));
        out.bool(6, mutual);
    }

    static Difference read(ProtoReader in) {
        Set<Long> agreeing = new TreeSet<>();
        long[] fields = ComparisonRecord.numbers(in, agreeing);
        return new Difference(fields[1], fields[2], fields[3], fields[4], agreeing, fields[6] != 0);
    }
}
