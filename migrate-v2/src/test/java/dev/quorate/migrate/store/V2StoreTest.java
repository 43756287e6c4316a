/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Rules of etcd's v2 store that depend on the time, or on requests that its own clients do not send. */
final class V2StoreTest {
    private static final long YEAR_2030 = 1_893_456_000_000_000_000L;

    private final V2Store store = new V2Store();

    private void apply(String method, String path, UnaryOperator<ProtoWriter> fields) {
        ProtoWriter message = new ProtoWriter(64).bytes(2, Bytes.utf8(method)).bytes(3, Bytes.utf8("/1" + path));
        V2Request.decode(fields.apply(message).toBytes()).applyTo(store);
    }

    private void put(String path, String value) {
        apply("PUT", path, fields -> fields.bytes(4, Bytes.utf8(value)));
    }

    private void put(String path, long expiryNanos) {
        apply("PUT", path, fields -> fields.varint(9, expiryNanos));
    }

    private void sync(long nowNanos) {
        apply("SYNC", "", fields -> fields.varint(15, nowNanos));
    }

    /** Lists path, created and modified index of all files. */
    private List<String> files() {
        List<String> files = new ArrayList<>();
        list(store.root(), files);
        return files;
    }

    private static void list(V2Node node, List<String> files) {
        if (!node.isDirectory()) {
            files.add(node.path().substring(2) + " " + node.createdIndex() + " " + node.modifiedIndex());
        }
        node.list().forEach(child -> list(child, files));
    }

    @Test
    void replacesAFileWithANewCreatedIndex() {
        put("/a", "1");
        put("/a", "2");
        apply("PUT", "/a", fields -> fields.varint(8, 1).bytes(4, Bytes.utf8("3")));
        assertThat(files()).containsExactly("/a 2 3");
    }

    @Test
    void expiresNodesOnlyByRequest() {
        put("/a", YEAR_2030);
        put("/b", YEAR_2030 + 1);
        sync(YEAR_2030);
        assertThat(files()).containsExactly("/b 2 2");
        assertThat(store.index()).isEqualTo(3);
    }

    @Test
    void knowsTheTimeOfTheLastSyncOnlyWhileATtlHasSurvivedIt() {
        put("/a", YEAR_2030 + 5);
        sync(YEAR_2030);
        put("/a", YEAR_2030 + 6);
        put("/b", YEAR_2030 + 7);
        sync(YEAR_2030 + 1);
        assertThat(store.syncedNanos()).isEqualTo(YEAR_2030 + 1);
        sync(YEAR_2030 + 7);
        put("/c", YEAR_2030 + 1000);
        assertThat(store.syncedNanos()).isZero();
    }

    @Test
    void expiresADirectoryWithItsContentAsOneChange() {
        apply("PUT", "/d", fields -> fields.varint(5, 1).varint(9, YEAR_2030));
        put("/d/a", YEAR_2030 + 1);
        put("/d/b", "x");
        sync(YEAR_2030 + 2);
        assertThat(files()).isEmpty();
        assertThat(store.index()).isEqualTo(4);
    }

    @Test
    void forgetsTheTtlOfAReplacedFile() {
        put("/a", YEAR_2030);
        put("/a", "kept");
        sync(YEAR_2030);
        assertThat(files()).containsExactly("/a 2 2");
    }

    @Test
    void ignoresTtlsOfThePast() {
        put("/a", 1);
        sync(YEAR_2030);
        assertThat(files()).containsExactly("/a 1 1");
    }

    @Test
    void refusesToChangeTheTopDirectories() {
        put("/a", "x");
        apply("DELETE", "", fields -> fields.varint(12, 1));
        apply("DELETE", "/../1", fields -> fields.varint(12, 1));
        apply("PUT", "", fields -> fields.varint(8, 1));
        assertThat(files()).containsExactly("/a 1 1");
        assertThat(store.index()).isEqualTo(1);
    }

    @Test
    void generatesNamesFromTheIndex() {
        put("/q/x", "1");
        apply("POST", "/q", fields -> fields.bytes(4, Bytes.utf8("2")));
        assertThat(files()).containsExactly("/q/00000000000000000002 2 2", "/q/x 1 1");
    }

    @Test
    void replacesBytesThatAreNotUtf8() {
        byte[] raw = {'a', (byte) 0xFF, (byte) 0xE2, (byte) 0x82, 'b', (byte) 0xED, (byte) 0xA0, (byte) 0x80};
        assertThat(ByteText.validUtf8(Bytes.wrap(raw)).toUtf8()).isEqualTo("a\ufffd\ufffd\ufffdb\ufffd\ufffd\ufffd");
        assertThat(ByteText.validUtf8(ByteText.encode("käse 🧀")).toUtf8()).isEqualTo("käse 🧀");
    }
}
