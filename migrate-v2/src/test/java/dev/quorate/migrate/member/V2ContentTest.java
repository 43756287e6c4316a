/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.member;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.migrate.store.V2Store;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import java.io.IOException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Reads the contents of v2 data files. Damage of the files themselves fails their CRCs and does not get this far. */
class V2ContentTest {
    private static final String MEMBER = "{\"id\":1,\"peerURLs\":[\"http://a:1\"],\"name\":\"a\",\"isLearner\":true}";

    @Test
    void readsOrRefusesMutatedStores() {
        String store = """
            {"Root":{"Path":"/","Children":{"1":{"CreatedIndex":2,"ExpireTime":"0001-01-01T00:00:00Z","Children":{
            "a":{"ModifiedIndex":3,"ExpireTime":"2030-01-02T03:04:05.6+01:00","Value":"x","Children":null}}}}},
            "Stats":{"a":[1]},"CurrentIndex":3}""";

        new Mutations(IOException.class, json -> StoreJson.read(Bytes.wrap(Mutations.bytes(json))))
                .checkMutationsOf(store);
    }

    private static ProtoWriter request(String method, String path) {
        return new ProtoWriter(64).string(2, method).string(3, path);
    }

    /** Each entry of an input has a byte for its type and one for its length. */
    private static String entries(int type, ProtoWriter... entries) {
        return Stream.of(entries)
                .map(entry -> Mutations.input(entry.toBytes()))
                .map(data -> "" + (char) type + (char) data.length() + data)
                .collect(Collectors.joining());
    }

    private static void replay(String entries) {
        V2Store store = new V2Store();
        EntryReplay replay = new EntryReplay(store, new Membership(store), command -> {});
        for (int at = 0; at + 2 <= entries.length(); at += 2 + entries.charAt(at + 1)) {
            String data = entries.substring(at + 2, Math.min(entries.length(), at + 2 + entries.charAt(at + 1)));
            replay.apply(
                    new Entry(1, at, EntryType.values()[entries.charAt(at) % 3], Bytes.wrap(Mutations.bytes(data))));
        }
    }

    @Test
    void appliesOrRefusesMutatedEntries() {
        String keys = entries(
                0,
                request("PUT", "/1/a/b").string(4, "v").varint(9, 5),
                request("PUT", "/1/a/b").string(6, "v").bool(8, true).bool(17, true),
                request("POST", "/1/a").bool(5, true),
                request("SYNC", "").varint(15, 9),
                request("DELETE", "/1/a").bool(12, true));
        String members = entries(1, new ProtoWriter(64).varint(3, 1).string(4, MEMBER))
                + entries(0, request("PUT", "/0/members/1/attributes").string(4, MEMBER))
                + entries(1, new ProtoWriter(64).varint(2, 1).varint(3, 1));

        new Mutations(IllegalArgumentException.class, V2ContentTest::replay)
                .or(MalformedProtoException.class)
                .checkMutationsOf(keys, members);
    }
}
