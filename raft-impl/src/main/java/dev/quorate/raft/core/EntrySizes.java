/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import java.util.List;

/**
 * Sizes of entries. Encoded sizes bound messages and the entries that are applied at once. Payload sizes, of the data
 * alone, bound uncommitted entries and entries in flight.
 */
final class EntrySizes {
    /** No limit. */
    static final long UNLIMITED = Long.MAX_VALUE;

    private EntrySizes() {}

    /**
     * Returns the length of the message {@code raftpb.Entry} as etcd encodes it, without empty fields.
     *
     * <p>etcd omits the type of normal entries, with one exception: an empty normal entry that replaces a rejected
     * configuration change has the type field. Such an entry is recognized by its missing data and by its term, which
     * is that of the entry before. The empty entry at the beginning of a term has a new one.
     */
    private static long encoded(Entry entry, long termBefore) {
        int data = entry.data().length();
        boolean typed = entry.type() != EntryType.NORMAL || (data == 0 && entry.term() == termBefore);
        return (typed ? 2 : 0)
                + 2L
                + ProtoWriter.varintSize(entry.term())
                + ProtoWriter.varintSize(entry.index())
                + (data == 0 ? 0 : 1 + ProtoWriter.varintSize(data) + data);
    }

    /** Returns the total encoded size of entries. The term of the entry before them is negative if it is unknown. */
    static long encoded(List<Entry> entries, long termBefore) {
        long sum = 0;
        long before = termBefore;
        for (int i = 0; i < entries.size(); i++) {
            sum += encoded(entries.get(i), before);
            before = entries.get(i).term();
        }
        return sum;
    }

    static long payload(List<Entry> entries) {
        long sum = 0;
        for (int i = 0; i < entries.size(); i++) {
            sum += entries.get(i).data().length();
        }
        return sum;
    }

    /**
     * Returns the longest prefix of a list within a size limit, but at least the first entry.
     *
     * @param termBefore term of the entry before them, negative if it is unknown
     * @param bytesMax limit of the encoded size
     * @return the entries that fit
     */
    static List<Entry> limit(List<Entry> entries, long termBefore, long bytesMax) {
        if (entries.size() <= 1 || bytesMax == UNLIMITED) {
            return entries;
        }
        long sum = encoded(entries.get(0), termBefore);
        for (int i = 1; i < entries.size(); i++) {
            sum += encoded(entries.get(i), entries.get(i - 1).term());
            if (sum > bytesMax) {
                return entries.subList(0, i);
            }
        }
        return entries;
    }
}
