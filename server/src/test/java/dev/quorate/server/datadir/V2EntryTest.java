/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import org.junit.jupiter.api.Test;

class V2EntryTest {
    private static String put(String path, String value) {
        return Mutations.input(new ProtoWriter(64)
                .varint(1, 7)
                .string(2, "PUT")
                .string(3, path)
                .string(4, value)
                .toBytes());
    }

    @Test
    void convertsOrRefusesMutatedEntries() {
        Mutations mutations = new Mutations(IllegalArgumentException.class, data -> {
            V2Entry entry = V2Entry.of(new Entry(1, 1, EntryType.NORMAL, Bytes.wrap(Mutations.bytes(data))));
            if (entry != null && !entry.storesData()) {
                assertThat(entry.toCommand()).isNotNull();
            }
        });

        mutations
                .or(MalformedProtoException.class)
                .checkMutationsOf(
                        put("/0/members/1f/attributes", "{\"name\":\"a\",\"clientURLs\":[\"http://a:1\"]}"),
                        put("/0/version", "3.5.0"));
    }
}
