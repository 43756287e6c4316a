/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.mvcc.LeaseAttachments;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.Flags;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Three data directories of one cluster, and the members that were started on them in this JVM. */
final class MigratedCluster implements AutoCloseable {
    static final int SIZE = 3;

    private static final RangeRequest ALL = RangeRequest.of(KeyRange.prefix(Bytes.EMPTY));

    private final Path work;
    private final List<String> peerUrls = new ArrayList<>();
    private final List<EmbeddedMember> started = new ArrayList<>();

    MigratedCluster(Path work) throws IOException {
        this.work = work;
        while (peerUrls.size() < SIZE) {
            peerUrls.add("http://127.0.0.1:" + Ports.next());
        }
    }

    List<String> peerUrls() {
        return peerUrls;
    }

    Path data(int member) {
        return work.resolve("m" + member);
    }

    String initialCluster() {
        return IntStream.range(0, SIZE)
                .mapToObj(i -> "m" + i + "=" + peerUrls.get(i))
                .collect(Collectors.joining(","));
    }

    EmbeddedMember launch(int member) {
        EmbeddedMember launched = EmbeddedMember.on(data(member))
                .storage("bbolt")
                .name("m" + member)
                .initialCluster(initialCluster())
                .configure(config -> config.with(Flags.HEARTBEAT_INTERVAL, 30).with(Flags.ELECTION_TIMEOUT, 300))
                .launch();
        started.add(launched);
        return launched;
    }

    /** Checks that members become ready with a content, and with the same hash. */
    static void assertServe(Map<String, String> expected, EmbeddedMember... members) {
        List<Integer> hashes = new ArrayList<>();
        for (EmbeddedMember member : members) {
            member.ready().join();
            assertThat(content(member)).isEqualTo(expected);
            hashes.add(member.maintenance().hashKv(0).join().hash());
        }
        assertThat(hashes).containsOnly(hashes.get(0));
    }

    static Map<String, String> content(EmbeddedMember member) {
        return V2History.describe(
                member.kv()
                        .range(ALL.toBuilder().serializable(true).build())
                        .join()
                        .kvs(),
                member.leases().leases().join().ids().size(),
                member.auth().userList().join().names(),
                member.auth().roleList().join().names());
    }

    /** Returns the content of a stopped member. */
    static Map<String, String> content(Path data) {
        try (StorageEngine store =
                StorageEngines.named("bbolt").openReadOnly(data.resolve("member/snap"), Buckets.ALL)) {
            return V2History.describe(
                    MvccStore.open(store, LeaseAttachments.NONE).range(ALL).kvs(),
                    names(store, Buckets.LEASE).size(),
                    names(store, Buckets.AUTH_USERS),
                    names(store, Buckets.AUTH_ROLES));
        }
    }

    private static List<String> names(StorageEngine store, Bucket bucket) {
        List<String> names = new ArrayList<>();
        try (Cursor rows = store.scan(bucket, Bytes.EMPTY, null, false)) {
            while (rows.next()) {
                names.add(rows.key().toUtf8());
            }
        }
        return names;
    }

    @Override
    public void close() {
        started.forEach(EmbeddedMember::close);
    }
}
