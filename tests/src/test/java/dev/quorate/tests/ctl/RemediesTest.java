/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.schema.Buckets;
import dev.quorate.server.datadir.StorageEngines;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Causes each problem whose remedy is a command, runs the printed command, and expects a healthy cluster with all
 * writes.
 */
@Timeout(300)
@Tag("slow")
class RemediesTest extends EmbeddedNodes {
    private static final String QUOTA = "quota-backend-bytes=8000000";

    private final Map<String, Integer> written = new TreeMap<>();

    private Doctor threeMembers(String... settings) {
        cluster(new Node(settings), new Node(settings), new Node(settings));
        write(1, "before", 5);
        return Doctor.at(node(1).url);
    }

    private Node node(int number) {
        return nodes.get(number - 1);
    }

    private void write(int number, String key, int bytes) {
        node(number).put(key, bytes);
        written.put(key, bytes);
    }

    private void fill(IntFunction<String> keys) {
        assertThatThrownBy(() -> IntStream.range(0, 1000).forEach(i -> write(1, keys.apply(i), 200_000)))
                .hasMessageContaining("space exceeded");
    }

    private void assertHealthy(Doctor doctor) {
        doctor.finds();
        write(1, "after", 1);
        for (Node node : nodes) {
            if (node.running != null) {
                written.forEach((key, bytes) -> assertThat(node.member()
                                .kv()
                                .range(RangeRequest.of(Bytes.utf8(key)))
                                .join()
                                .kvs())
                        .as("%s on %s", key, node.name)
                        .extracting(kv -> kv.value().length())
                        .containsExactly(bytes));
            }
        }
    }

    /** Changes of the membership are refused until the members have been connected for a while. */
    private static <T> T accepted(Supplier<CompletableFuture<T>> change) {
        return Conditions.retry(
                        "a change of the membership",
                        () -> change.get()
                                .thenApply(Optional::of)
                                .exceptionally(refused -> Optional.empty())
                                .join(),
                        Optional::isPresent)
                .orElseThrow();
    }

    /** Follows the steps of the manual that come after the removal. */
    private void addAndPromote() {
        Node added = new Node("initial-cluster-state=existing");
        nodes.remove(node(3));
        long id = accepted(() -> node(1).member().cluster().memberAdd(List.of(added.peerUrl), true))
                .member()
                .id();
        added.settings.put("initial-cluster", initialCluster());
        added.launch().member();
        accepted(() -> node(1).member().cluster().memberPromote(id));
    }

    @ParameterizedTest
    @ValueSource(strings = {"bbolt", "rocksdb", "h2"})
    void compactsAHistoryThatFillsTheQuota(String engine) {
        Doctor doctor = threeMembers(QUOTA, "storage=" + engine, "auto-compaction-retention=0");
        IntStream.range(0, 100).forEach(i -> write(1, "route" + i, 5000)); // so there are few revisions per key
        fill(i -> "status");
        assertThat(doctor.finds("[alarms] .*mostly with history")).doesNotContain("deleted keys");
        doctor.follow("[alarms] .*: the alarm NOSPACE refuses writes, since .*mostly with history", work);
        assertHealthy(doctor);
    }

    @Test
    void freesAFullStoreWithoutWaitingForAMemberThatIsDown() {
        Doctor doctor = threeMembers(QUOTA, "storage=bbolt", "auto-compaction-retention=0");
        node(3).stop();
        write(2, "meanwhile", 3);
        fill(i -> "status");

        doctor.follow("[alarms] .*mostly with history", work, "[members] m3");

        write(1, "freed", 200_000);
        doctor.finds("[members] m3");
    }

    @Test
    void defragmentsTheRunningVotersWithAuthenticationAndNamesTheOtherMembers() {
        threeMembers();
        InProcessCtl ctl = new InProcessCtl(node(1).url);
        Node learner = new Node("initial-cluster-state=existing");
        long id = accepted(() -> node(1).member().cluster().memberAdd(List.of(learner.peerUrl), true))
                .member()
                .id();
        Program health = ctl.run("endpoint health --cluster", "");
        assertThat(health.exitCode()).as("as with etcdctl").isZero();
        assertThat(health.err()).contains(Long.toHexString(id) + ", which has not started");
        learner.settings.put("initial-cluster", initialCluster());
        learner.launch().member();
        for (String line : List.of("user add root:secret", "auth enable")) {
            assertThat(ctl.run(line, "").exitCode()).isZero();
        }
        node(3).stop();

        Program defrag = ctl.run("defrag --running-voters --user=root:secret --dial-timeout=10s", "");

        assertThat(defrag.exitCode()).as(defrag.err()).isZero();
        assertThat(defrag.out()).hasLineCount(2).contains(node(1).url, node(2).url);
        assertThat(defrag.err())
                .contains(node(3).url + ", which does not respond", learner.url + ", which is a learner");
    }

    @Test
    void defragmentsEachVoterOnceAndNoOtherClusterWhereverItsUrlsLead() {
        List<Node> members = List.of(new Node(), new Node(), new Node());
        Node foreign = single();
        try {
            nodes.remove(foreign);
            String shared = node(1).url + "," + foreign.url;
            String own = "http://localhost:" + node(2).port; // follows the shared URLs in the sorted list
            members.forEach(one -> one.settings.put("advertise-client-urls", shared));
            node(2).settings.put("advertise-client-urls", shared + "," + own);
            cluster(node(1));
            InProcessCtl ctl = new InProcessCtl(node(1).url);
            String first = Long.toHexString(node(1).status().header().memberId());
            String third = Long.toHexString(node(3).status().header().memberId());

            Program open = ctl.run("defrag --running-voters", "");
            for (String line : List.of("user add root:secret", "auth enable")) {
                assertThat(ctl.run(line, "").exitCode()).isZero();
            }
            Program withLogin = ctl.run("defrag --running-voters --user=root:secret --dial-timeout=10s", "");

            for (Program defrag : List.of(open, withLogin)) {
                assertThat(defrag.exitCode()).as(defrag.err()).isZero();
                assertThat(defrag.out()).hasLineCount(2).contains(node(1).url, own);
                assertThat(defrag.err())
                        .containsOnlyOnce("skipping")
                        .contains(
                                "skipping the member " + third,
                                node(1).url + ", which leads to the member " + first,
                                foreign.url + ", which leads to another cluster");
            }
        } finally {
            foreign.stop();
        }
    }

    @Test
    void failsToDefragmentIfNoAdvertisedUrlResponds() {
        Node hidden = new Node("advertise-client-urls=http://127.0.0.1:" + FreePort.next());
        cluster(hidden);

        Program defrag = new InProcessCtl(hidden.url).run("defrag --running-voters", "");

        assertThat(defrag.exitCode()).isEqualTo(1);
        assertThat(defrag.err()).contains("no voter responds");
        hidden.stop();
        assertThat(new InProcessCtl(hidden.url)
                        .run("defrag --running-voters", "")
                        .err())
                .contains("failed to fetch endpoints");
    }

    @Test
    void deletesKeysOnlyIfTheyFillTheQuotaAndThenNamesEachMissingStep() {
        Doctor doctor = threeMembers(QUOTA, "storage=bbolt", "auto-compaction-retention=0");
        write(1, "before", 6);
        fill(i -> "junk/" + i);
        assertThat(doctor.follow("[alarms] .*NOSPACE refuses writes, since .*mostly with current keys", work))
                .contains("junk/");

        node(1).member()
                .kv()
                .deleteRange(DeleteRangeRequest.of(KeyRange.prefix(Bytes.utf8("junk/"))))
                .join();
        written.keySet().removeIf(key -> key.startsWith("junk/"));
        doctor.finds("[alarms] .*mostly with history");
        node(1).compact();
        doctor.follow("[alarms] m1, m2, m3: .*since the store takes .*, but only \\d % is in use", work);
        assertHealthy(doctor);
    }

    @Test
    void savesDeletedKeysBeforeItCompactsThem() {
        threeMembers(QUOTA, "storage=bbolt", "auto-compaction-retention=0");
        IntStream.range(0, 24).forEach(i -> node(1).put("app/" + i, 200_000));
        long deletion = node(1).member()
                .kv()
                .deleteRange(DeleteRangeRequest.of(KeyRange.prefix(Bytes.utf8("app/"))))
                .join()
                .header()
                .revision();
        Doctor doctor = Doctor.at(node(1).url + "," + node(2).url); // a plain "snapshot save" rejects two endpoints

        assertThat(doctor.finds("[history] .*recently deleted keys")).contains("quoratectl rollback");
        doctor.follow("[history] .*most of that history is recently deleted keys", work);

        String line = "rollback app/ --prefix --yes --rev " + (deletion - 1) + " --plan " + work.resolve("plan")
                + " --snapshot " + work.resolve("history-" + deletion + ".db");
        assertThat(new InProcessCtl(node(1).url).run(line, "").out()).contains("restored 24 keys");
    }

    @Test
    void disarmsTheAlarmsOfAMemberThatIsGone() {
        Doctor doctor = threeMembers();
        for (AlarmType type : List.of(AlarmType.NOSPACE, AlarmType.CORRUPT)) {
            node(1).member()
                    .maintenance()
                    .alarm(new AlarmRequest(AlarmAction.ACTIVATE, 0xabc, type))
                    .join();
            doctor.follow("[alarms] abc: the alarm " + type + " refuses writes, although all", work);
            assertHealthy(doctor);
        }
    }

    @Test
    void aMemberEnforcesItsQuotaWithoutClientsOfItsOwn() {
        cluster(new Node("storage=bbolt"), new Node("storage=bbolt", QUOTA));
        fill(i -> "key" + i);
        assertThat(written).hasSizeLessThan(80);
        Doctor.at(node(1).url)
                .finds("[settings] m1, m2: --quota-backend-bytes differs", "[alarms] m2: .*mostly with current keys");
    }

    @Test
    void removesAMemberThatNeverStartedOnlyWhileAQuorumWorks() {
        Doctor doctor = threeMembers();
        Node typo = new Node();
        nodes.remove(typo);
        accepted(() -> node(1).member().cluster().memberAdd(List.of(typo.peerUrl), false));
        node(3).stop();
        assertThat(doctor.finds("[members] m3", "[members] \\w+: it was added", "[quorum] m1, m2"))
                .doesNotContain("member remove", "--force");

        node(3).launch().member();
        doctor.follow("[members] \\w+: it was added, but has not started", work);
        assertHealthy(doctor);
    }

    @Test
    void replacesAMemberThatIsLost() {
        Doctor doctor = threeMembers();
        node(3).stop();
        write(2, "meanwhile", 3);
        doctor.follow(
                "[members] m3: its peers are not connected to it: m1 and m2 cannot connect to m3 at .*refused", work);
        addAndPromote();
        assertHealthy(doctor);
    }

    @Test
    void replacesAMemberThatTheMajorityOutvotes() throws IOException {
        Doctor doctor = threeMembers();
        write(3, "later", 1);
        node(3).stop();
        try (StorageEngine engine = StorageEngines.named("h2").open(work.resolve("m3/member/store-h2"), Buckets.ALL)) {
            WriteBatch batch = new WriteBatch();
            try (StorageReader.Cursor rows = engine.scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
                assertThat(rows.next()).isTrue();
                String changed = new String(rows.value().toArray(), ISO_8859_1).replace("vvvvv", "wrong");
                batch.put(Buckets.KEY, rows.key(), Bytes.wrap(changed.getBytes(ISO_8859_1)));
            }
            engine.write(batch, engine.durableMark());
            engine.flush();
        }
        node(3).launch().member();
        doctor.follow("[hashes] m3: its keys differ(?=.*member remove)", work);
        node(3).stop();
        addAndPromote();
        assertHealthy(doctor);
    }

    @Test
    void updatesThePeerUrlOfAMemberThatHasMoved() {
        Doctor doctor = threeMembers();
        node(3).stop();
        String moved = "http://127.0.0.1:" + FreePort.next();
        node(3).settings
                .putAll(Map.of(
                        "listen-peer-urls",
                        moved,
                        "initial-advertise-peer-urls",
                        moved,
                        "initial-cluster",
                        initialCluster().replace(node(3).peerUrl, moved)));
        node(3).launch().member();
        doctor.follow("[members] m3: the member list has its peer URL as .*, but it is configured with " + moved, work);
        assertHealthy(doctor);
    }
}
