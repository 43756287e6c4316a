/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.MessageBytes;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class EntryBlockTest {
    /** Puts the length of each entry, as one byte, before it. */
    static final EntryBlock.Framing LENGTH_BYTE = new EntryBlock.Framing() {
        @Override
        public int prefixBytes(int entryBytes) {
            return 1;
        }

        @Override
        public void writePrefix(ProtoWriter writer, int entryBytes) {
            writer.raw(entryBytes);
        }
    };

    private static Entry entry(long index, String data) {
        return new Entry(1, index, EntryType.NORMAL, Bytes.utf8(data));
    }

    @Test
    void encodesEntriesOnceWithTheirPrefix() {
        Entry first = entry(1, "a");
        Entry second = entry(2, "bc");
        EntryBlock block = new EntryBlock(List.of(first, second), LENGTH_BYTE);

        ProtoWriter expected = new ProtoWriter().raw(MessageBytes.entrySize(first));
        MessageBytes.write(expected, first);
        MessageBytes.write(expected.raw(MessageBytes.entrySize(second)), second);
        assertThat(block.size()).isEqualTo(expected.size());
        assertThat(block.count()).isEqualTo(2);
        assertThat(block.bytes()).isEqualTo(expected.toBytes()).isSameAs(block.bytes());
    }

    @Test
    void recognizesTheSameEntriesInAnotherList() {
        List<Entry> entries = List.of(entry(1, "a"), entry(2, "b"));
        EntryBlock block = new EntryBlock(entries, LENGTH_BYTE);

        assertThat(block.isOf(new ArrayList<>(entries))).isTrue();
        assertThat(block.isOf(entries.subList(0, 1))).isFalse();
        assertThat(block.isOf(List.of(entry(1, "a"), entry(2, "b")))).isFalse();
    }
}
