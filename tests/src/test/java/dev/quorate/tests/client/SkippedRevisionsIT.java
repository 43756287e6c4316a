/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.client.RemoteServices;
import dev.quorate.client.RemoteSettings;
import dev.quorate.log.postgres.PostgresDatabase;
import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.LoopbackNetwork;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.harness.Transports;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A history with gaps, in the v2 API and after a move to Raft. Each start of the only instance causes a jump. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("extended")
class SkippedRevisionsIT {
    private static final KeyRange ALL = KeyRange.prefix(Bytes.EMPTY);

    private final String database = TestPostgres.shared().createDatabase().url();
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    Path work;

    private EmbeddedMember instance(boolean v2) {
        return EmbeddedMember.inMemory()
                .database(PostgresDatabase.of(database))
                .settings(Map.of("enable-v2", String.valueOf(v2)))
                .listen(ServerCommand.url(FreePort.next()))
                .start();
    }

    private static PutRequest putOf(String value) {
        return PutRequest.of(Bytes.utf8("/k"), Bytes.utf8(value));
    }

    private static long put(EmbeddedMember instance, String value) {
        return instance.kv().put(putOf(value)).join().header().revision();
    }

    private String v2(EmbeddedMember instance, String method, String path) {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(instance.clientUrls().get(0) + "/v2/keys" + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(Duration.ofMinutes(1))
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }

    @Test
    void v2WatchContinuesAfterTheLastIndexButNotAfterASkippedOne() {
        long last;
        try (EmbeddedMember instance = instance(false)) {
            last = put(instance, "before");
        }
        try (EmbeddedMember instance = instance(true)) {
            long target = put(instance, "first") - 1;
            put(instance, "second");
            for (long index : List.of(last + 1, target)) {
                assertThat(v2(instance, "GET", "/k?wait=true&waitIndex=" + index))
                        .contains("first", "before");
            }
            for (long index : List.of(last + 2, target - 1)) {
                assertThat(v2(instance, "GET", "/k?wait=true&waitIndex=" + index))
                        .contains("has been cleared [" + target + "/" + index + "]");
            }
        }
    }

    @Test
    void v2CompletesAnExpiryFromBeforeTheJump() {
        try (EmbeddedMember instance = instance(true)) {
            for (String node : List.of("/d?dir=true&ttl=900", "/d/plain?value=1", "/d/own?value=2&ttl=9000")) {
                assertThat(v2(instance, "PUT", node)).contains("createdIndex");
            }
        }
        RangeRequest files = RangeRequest.of(KeyRange.prefix(Bytes.utf8("/d/")));
        try (EmbeddedMember instance = instance(false)) {
            KeyValue plain = instance.kv().range(files).join().kvs().get(1);
            instance.leases().revoke(plain.lease()).join();
            assertThat(instance.kv().range(files).join().count()).isOne();
        }
        try (EmbeddedMember instance = instance(true)) {
            Conditions.await(
                    "the end of the expiry",
                    () -> instance.kv().range(files).join().count() == 0);
        }
    }

    @Test
    void raftMembersTreatSkippedRevisionsAsEtcdDoes() throws Exception {
        assumeTrue(Transports.isSupportedByRealEtcd(), "real etcd does not support the selected peer transport");
        String file = work.resolve("gaps.db").toString();
        long skipped;
        try (EmbeddedMember instance = instance(false)) {
            skipped = put(instance, "before") + 5;
        }
        try (EmbeddedMember instance = instance(false)) {
            put(instance, "after");
        }
        try (EmbeddedMember instance = instance(false)) {
            assertThatThrownBy(() -> readAndWrite(instance.services(), skipped)).hasMessageContaining("compacted");
            assertThat(watch(instance.services(), skipped).canceled()).isTrue();
            Program save = Program.etcdctl(instance.clientUrls().get(0), "snapshot", "save", file);
            assertThat(save.exitCode()).as(save.err()).isZero();
        }
        try (ClusterProcess cluster = new ClusterProcess(work, new LoopbackNetwork(), List.of())) {
            Member ours = cluster.createMember("ours", TestPrograms.quorate());
            Member etcd = cluster.createMember("etcd", TestPrograms.etcdProgramOrSkip("etcd"));
            restore(TestPrograms.quorate().resolveSibling("etcdutl"), file, ours, cluster);
            restore(TestPrograms.etcdProgramOrSkip("etcdutl"), file, etcd, cluster);
            ours.process().awaitReady();
            etcd.process().awaitReady();
            try (RemoteServices one = connect(ours);
                    RemoteServices other = connect(etcd)) {
                compare(one, other, skipped);
                one.kv().compact(new CompactionRequest(skipped, true)).join();
                compare(one, other, skipped + 2);
                for (Services member : List.of(one, other)) {
                    assertThat(watch(member, skipped - 1).compactRevision()).isEqualTo(skipped);
                }
            }
        }
    }

    private void restore(Path tool, String file, Member member, ClusterProcess cluster) throws Exception {
        Path data = work.resolve("restored-" + member.name());
        Program restore = Program.run(List.of(
                tool.toString(),
                "snapshot",
                "restore",
                file,
                "--name=" + member.name(),
                "--data-dir=" + data,
                "--initial-advertise-peer-urls=" + member.peerUrl(),
                "--initial-cluster=" + cluster.initialCluster()));
        assertThat(restore.exitCode()).as(restore.err()).isZero();
        member.adjust(command -> command.dataDir(data));
        member.spawn(cluster.initialCluster(), "new");
    }

    private static RemoteServices connect(Member member) {
        return ChannelKind.GRPC_JAVA.client(List.of(member.endpoint()), RemoteSettings.defaults());
    }

    private static void compare(Services ours, Services etcd, long skipped) {
        assertThat(readAndWrite(ours, skipped))
                .isEqualTo(readAndWrite(etcd, skipped))
                .map(pair -> pair.value().toUtf8())
                .containsExactly("before");
        assertThat(ours.kv().range(RangeRequest.of(ALL)).join().kvs())
                .isEqualTo(etcd.kv().range(RangeRequest.of(ALL)).join().kvs());
        assertThat(watch(ours, skipped).events().get(0))
                .isEqualTo(watch(etcd, skipped).events().get(0));
        for (long revision : List.of(0L, skipped)) {
            assertThat(ours.maintenance().hashKv(revision).join().hash())
                    .isEqualTo(etcd.maintenance().hashKv(revision).join().hash());
        }
    }

    private static List<KeyValue> readAndWrite(Services member, long revision) {
        RangeRequest read = RangeRequest.builder(ALL).revision(revision).build();
        TxnRequest txn = new TxnRequest(List.of(), List.of(read, putOf("written")), List.of());
        return ((RangeResponse) member.kv().txn(txn).join().responses().get(0)).kvs();
    }

    /** Returns the first response after the creation of a watcher. */
    private static WatchResponse watch(Services member, long from) {
        List<WatchResponse> responses = new ArrayList<>();
        try (WatchStream stream = member.watches().open(() -> {})) {
            stream.create(new WatchCreateRequest(ALL, from, false, List.of(), true, 0, false));
            Conditions.await("two responses", () -> {
                Optional.ofNullable(stream.poll()).ifPresent(responses::add);
                return responses.size() == 2;
            });
        }
        return responses.get(1);
    }
}
