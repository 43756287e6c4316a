/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.digest;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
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

    String entries() {
        return last == after + 1 ? "entry " + last : "the entries " + (after + 1) + " to " + last;
    }

    static Bytes encode(Collection<Difference> all) {
        ProtoWriter out = new ProtoWriter();
        for (Difference one : all) {
            int mark = out.begin(1);
            out.varint(1, one.peer).varint(2, one.after).varint(3, one.last).varint(4, one.peerSum);
            one.agreeing.forEach(id -> out.varint(5, id));
            out.bool(6, one.mutual).end(mark);
        }
        return out.toBytes();
    }

    static List<Difference> decodeAll(Bytes message) {
        List<Difference> all = new ArrayList<>();
        for (ProtoReader in = new ProtoReader(message); in.next(); ) {
            if (in.field() == 1) {
                all.add(decode(in.message()));
            } else {
                in.skip();
            }
        }
        return all;
    }

    private static Difference decode(ProtoReader in) {
        long[] fields = new long[7];
        Set<Long> agreeing = new TreeSet<>();
        while (in.next()) {
            if (in.field() == 5) {
                agreeing.add(in.varint());
            } else if (in.field() < fields.length) {
                fields[in.field()] = in.varint();
            } else {
                in.skip();
            }
        }
        return new Difference(fields[1], fields[2], fields[3], fields[4], agreeing, fields[6] != 0);
    }
}
