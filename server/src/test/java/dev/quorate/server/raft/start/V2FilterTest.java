/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.schema.Command;
import dev.quorate.schema.Commands;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Entries and snapshots of a leader of etcd 3.5. */
final class V2FilterTest {
    private final List<Object> passed = new ArrayList<>();
    private final List<Throwable> faults = new ArrayList<>();

    private V2Filter filter(boolean discard) {
        Object state = Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {StateMachine.class}, (proxy, method, arguments) -> {
                    if (arguments[0] instanceof List<?> entries) {
                        entries.forEach(entry -> passed.add(
                                Commands.decode(((Entry) entry).data()).command()));
                    } else {
                        passed.add(arguments[0]);
                    }
                    return List.of();
                });
        return new V2Filter((StateMachine) state, discard, faults::add);
    }

    private static Entry put(String path, String value, boolean wrapped) {
        Bytes request = new ProtoWriter()
                .varint(1, 7)
                .string(2, "PUT")
                .string(3, path)
                .string(4, value)
                .toBytes();
        Bytes data = wrapped ? new ProtoWriter().bytes(2, request).toBytes() : request;
        return new Entry(2, 9, EntryType.NORMAL, data);
    }

    @Test
    void convertsTheRequestsForMembersAndTheClusterVersion() {
        filter(false)
                .apply(List.of(
                        put("/0/members/ab/attributes", "{\"name\":\"m\",\"clientURLs\":[\"http://a:1\"]}", false),
                        put("/0/version", "3.5.0", true)));

        assertThat(passed)
                .containsExactly(
                        new Command.ClusterMemberAttrSet(0xab, "m", List.of("http://a:1")),
                        new Command.ClusterVersionSet("3.5.0"));
    }

    @Test
    void failsAtAKeyUnlessItMayBeDiscarded() {
        List<Entry> key = List.of(put("/1/foo", "bar", false));

        assertThatThrownBy(() -> filter(false).apply(key)).hasMessageContainingAll("entry 9", "quoratectl migrate");
        assertThat(passed).isEmpty();

        filter(true).apply(key);
        assertThat(passed).singleElement().isInstanceOf(Command.Alarm.class);
    }

    @Test
    void failsAtASnapshotWithKeysUnlessTheyMayBeDiscarded() throws IOException {
        // The node crosses the end of the first piece that is searched.
        Snapshot keys = new Snapshot(SnapshotMark.NONE, Bytes.utf8(" ".repeat(65_530) + "{\"Path\":\"/1/foo\"}"));
        Snapshot members = new Snapshot(SnapshotMark.NONE, Bytes.utf8("{\"Path\":\"/1\",\"key\":\"/1/deleted\"}"));

        assertThatThrownBy(() -> filter(false).receiveSnapshot(keys, InputStream.nullInputStream()))
                .isInstanceOf(IOException.class);
        filter(false).receiveSnapshot(members, InputStream.nullInputStream());
        filter(true).receiveSnapshot(keys, InputStream.nullInputStream());

        assertThat(faults).singleElement().asString().contains("quoratectl migrate");
        assertThat(passed).containsExactly(members, keys);
    }
}
