/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.MessageBytes;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Entries of an append message. They are encoded once, when the first follower needs them, and shared by the messages
 * to all followers. {@link #bytes} is confined to the event loop.
 */
@API(status = API.Status.INTERNAL)
public final class EntryBlock {
    /** Prefix of each encoded entry in the protocol of a transport. */
    public interface Framing {
        /**
         * Returns the length of the prefix.
         *
         * @param entryBytes length of the encoded entry
         */
        int prefixBytes(int entryBytes);

        /**
         * Writes the prefix.
         *
         * @param entryBytes length of the encoded entry
         */
        void writePrefix(ProtoWriter writer, int entryBytes);
    }

    private final List<Entry> entries;
    private final Framing framing;
    private final long size;
    private @Nullable Bytes encoded;

    /**
     * Creates a block that is not encoded yet.
     *
     * @param framing prefix of each entry
     */
    public EntryBlock(List<Entry> entries, Framing framing) {
        this.entries = entries;
        this.framing = framing;
        long sum = 0;
        for (int i = 0; i < entries.size(); i++) {
            int entryBytes = MessageBytes.entrySize(entries.get(i));
            sum += framing.prefixBytes(entryBytes) + entryBytes;
        }
        size = sum;
    }

    /**
     * Returns whether this block consists of the given objects. Equal copies do not count: comparing their data would
     * cost as much as encoding them.
     */
    @SuppressWarnings("ReferenceEquality") // see above
    boolean isOf(List<Entry> others) {
        if (entries == others) {
            return true;
        }
        int count = entries.size();
        return count == others.size()
                && count > 0
                && entries.get(0) == others.get(0)
                && entries.get(count - 1) == others.get(count - 1);
    }

    /** Returns the length of {@link #bytes}, without encoding the entries. */
    public long size() {
        return size;
    }

    /**
     * Returns the number of entries.
     *
     * @return 0 or more
     */
    public int count() {
        return entries.size();
    }

    /**
     * Returns the encoded entries, each after its prefix.
     *
     * @return the same object on each call
     */
    public Bytes bytes() {
        Bytes known = encoded;
        if (known == null) {
            ProtoWriter writer = new ProtoWriter(Math.toIntExact(size));
            for (int i = 0; i < entries.size(); i++) {
                Entry entry = entries.get(i);
                framing.writePrefix(writer, MessageBytes.entrySize(entry));
                MessageBytes.write(writer, entry);
            }
            known = writer.toBytes();
            encoded = known;
        }
        return known;
    }
}
