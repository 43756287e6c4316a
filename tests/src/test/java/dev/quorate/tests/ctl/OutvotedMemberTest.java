/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Quorate;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.member.digest.ComparisonRecord;
import dev.quorate.server.datadir.DifferencesFile;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Program;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The commands that copy the data of a member, in a cluster whose leader has a wrong value. */
@Tag("slow")
@Timeout(240)
class OutvotedMemberTest extends EmbeddedNodes {
    private final Node odd = new Node();
    private final Node good = new Node();
    private final Node third = new Node();
    private String id = "";

    private void outvote(boolean autopilot) {
        start(autopilot);
        succeeds(odd.url, "put a --ignore-value");
        awaitVerdict();
    }

    private void start(boolean autopilot) {
        for (Node node : nodes) {
            Path file = work.resolve(node.name + ".db");
            try (EmbeddedMember source =
                    EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start()) {
                source.kv()
                        .put(PutRequest.of(Bytes.utf8("a"), Bytes.utf8(node == odd ? "wrong" : "right")))
                        .join();
                succeeds(source.clientUrls().get(0), "snapshot save " + file);
            }
            succeeds(
                    node.url,
                    "snapshot restore " + file + " --bump-revision 0 --storage bbolt --name " + node.name
                            + dataDir(node)
                            + " --initial-cluster " + initialCluster() + " --initial-advertise-peer-urls "
                            + node.peerUrl);
            node.settings.put("autopilot", String.valueOf(autopilot));
            node.settings.put("storage", "bbolt");
        }
        cluster(odd, good, third);
    }

    private void awaitVerdict() {
        long member = odd.status().header().memberId();
        id = Long.toHexString(member);
        Conditions.await(
                "the saved verdicts",
                () -> nodes.stream()
                        .map(node -> new DifferencesFile(work.resolve(node.name + "/member")).read())
                        .allMatch(record -> ComparisonRecord.decode(record).isOutvoted(member)));
        Conditions.await(
                "another leader",
                () -> !List.of(0L, member).contains(odd.status().leader()));
    }

    @Test
    void clientsFailOverAndTheRepairWorksWithAuthentication() throws Exception {
        start(false);
        String all = odd.url + "," + good.url + "," + third.url;
        Bytes name = Bytes.utf8("lock");
        good.member().locks().lock(name, 0).join();
        var waiting = odd.member().locks().lock(name, 0);
        BlockingQueue<String> seen = new LinkedBlockingQueue<>();
        try (Quorate remote = Quorate.builder(all).open()) {
            remote.watch("b", change -> seen.add(change.toString()));
            succeeds(odd.url, "put a --ignore-value");
            awaitVerdict();
            assertThatThrownBy(waiting::join).hasMessageContaining("outvoted");
            assertThatThrownBy(() -> odd.member().client().get("a")).hasMessageContaining("outvoted");
            for (int i = 0; i < 4; i++) {
                succeeds(all, "put b " + i);
                assertThat(succeeds(all, "get a")).contains("right");
                seen.take();
            }
        }
        assertThat(run(odd.url, "endpoint health").exitCode()).isOne();

        succeeds(all, "user add root:secret");
        succeeds(all, "auth enable");
        String root = " --user root:secret";
        assertThat(run(odd.url, "get a" + root).err()).contains("outvoted");
        Conditions.retry(
                "the advice", () -> run(all, "doctor" + root).out(), out -> out.contains("member remove " + id));
        Conditions.await(
                "the removal", () -> run(all, "member remove " + id + root).exitCode() == 0);
    }

    @Test
    void aLeaderThatFindsItsOwnHashWrongIsOutvotedBeyondTheAlarm() {
        start(false);
        id = Long.toHexString(odd.status().header().memberId());
        odd.stop();
        odd.settings.put("corrupt-check-time", "1s");
        odd.launch().member();
        String alarms = Conditions.retry(
                "the alarm",
                () -> {
                    run(good.url + "," + third.url, "move-leader " + id);
                    return run(good.url, "alarm list").out();
                },
                out -> out.contains("CORRUPT"));
        assertThat(alarms).contains(Long.toUnsignedString(odd.status().header().memberId()));
        awaitVerdict();
        Conditions.await(
                "a write",
                () -> run(good.url, "alarm disarm").exitCode() == 0
                        && run(good.url, "put b c").exitCode() == 0);
        assertThat(run(odd.url, "snapshot save " + work.resolve("saved.db")).err())
                .contains("outvoted");
        assertThat(Doctor.at(good.url).finds("[hashes] m1: .*other keys than the majority(?=.*member remove)"))
                .contains("member remove " + id);
    }

    @Test
    void doctorAndTheChecksFindTheWrongValueOfAFullyCompactedStore() {
        start(false);
        succeeds(odd.url, "put b c");
        succeeds(odd.url, "compact --physical " + odd.status().header().revision());
        odd.stop();
        odd.launch().member(); // without the hash of that compaction, which its peers still have
        Conditions.retry("a finding", () -> run(good.url, "doctor").out(), out -> out.contains("problem [hashes] m1"));

        odd.stop();
        odd.settings.put("feature-gates", "InitialCorruptCheck=true");
        assertThatThrownBy(() -> odd.launch().member()).hasMessageContaining("found data inconsistency with peers");
        odd.stop();
        odd.settings.remove("feature-gates");
        odd.settings.put("corrupt-check-time", "1s");
        odd.launch().member();
        id = Long.toHexString(odd.status().header().memberId());
        Conditions.await("the alarm", () -> {
            run(good.url + "," + third.url, "move-leader " + id);
            return run(good.url, "alarm list").out().contains("CORRUPT");
        });
    }

    @Test
    void givesNoSnapshotAndIsNoSurvivorUntilItsVerdictIsLifted() {
        outvote(false);
        Path file = work.resolve("saved.db");
        assertThat(run(odd.url, "snapshot save " + file).err()).contains("outvoted");
        assertThat(file).doesNotExist();
        succeeds(odd.url + "," + good.url, "snapshot save --latest " + file);
        assertThat(succeeds(good.url, "export a --snapshot " + file)).contains("right");
        assertThat(run(odd.url, "export a").err()).contains("outvoted");
        assertThat(run(good.url + "," + third.url, "move-leader " + id).err()).contains("outvoted");

        nodes.forEach(Node::stop);
        odd.settings.put("force-new-cluster", "true");
        assertThatThrownBy(() -> odd.launch().member()).hasMessageContaining("lift-verdict " + id);
        odd.stop();
        assertThat(run(odd.url, "lift-verdict 1" + dataDir(odd)).err()).contains("nothing was changed", id);
        String restore = "snapshot restore " + work.resolve(odd.name + "/member/snap/db")
                + " --skip-hash-check --data-dir " + work.resolve("restored");
        assertThat(run(odd.url, restore).err()).contains("lift-verdict " + id);
        String save = "quoratectl snapshot save " + file + dataDir(odd);
        assertThat(new CommandLines(() -> {}).run(save, work)).startsWith("1 ").contains("lift-verdict " + id);
        succeeds(odd.url, "lift-verdict " + id + dataDir(odd));
        succeeds(odd.url, "lift-verdict " + id + dataDir(odd));
        assertThat(new CommandLines(() -> {}).run(save, work)).startsWith("0 ");
        assertThat(succeeds(odd.url, "export a --snapshot " + file)).contains("wrong");
        succeeds(odd.url, restore);
        odd.launch().put("after", 1);
        succeeds(odd.url, "snapshot save " + file);
    }

    @Test
    void isNotRecoveredDespiteItsNewerLogUntilItsVerdictIsLifted() {
        outvote(true);
        good.stop();
        Conditions.await("a later write", () -> run(third.url, "put later 1").exitCode() == 0);
        Conditions.await(
                "its entry",
                () -> odd.status().header().revision()
                        == third.status().header().revision());
        third.stop();
        Conditions.retry(
                "the refusal",
                () -> run(odd.url, "recover --yes" + dataDir(odd)),
                result -> result.err().contains("lift-verdict " + id));
        succeeds(odd.url, "lift-verdict " + id + dataDir(odd));
        assertThat(succeeds(odd.url, "recover" + dataDir(odd))).contains("continues the cluster from this instance");
    }

    @Test
    void theAutopilotAddsNoMemberWhileARunningOneDiffers() {
        outvote(true);
        succeeds(good.url, "lift-verdict " + id + dataDir(good));
        Conditions.await("the difference", () -> reports(good, "hashes.differ") && reports(third, "hashes.differ"));

        Node learner = new Node("autopilot=true", "initial-cluster=" + initialCluster());
        CompletableFuture<Node> joining =
                CompletableFuture.supplyAsync(learner::launch, task -> new Thread(task).start());
        Conditions.await(
                "the pause",
                () -> Stream.of(odd, good, third).anyMatch(node -> reports(node, "differs, and a new member could")));
        assertThat(members()).isEqualTo(3);

        odd.stop();
        Conditions.await("the new member", () -> members() == 4);
        joining.join();
    }

    private static boolean reports(Node node, String text) {
        return node.member().client().services().problems().stream()
                .anyMatch(problem -> problem.isCurrent() && problem.toString().contains(text));
    }

    private int members() {
        return good.member().cluster().memberList(false).join().members().size();
    }

    @Test
    void isNoSurvivorWhileItIsStopped() {
        outvote(true);
        nodes.forEach(Node::stop);
        assertThat(run(odd.url, "recover --yes" + dataDir(odd)).err()).contains("lift-verdict " + id);
        succeeds(good.url, "recover --yes" + dataDir(good));
    }

    private String dataDir(Node node) {
        return " --data-dir " + work.resolve(node.name);
    }

    private static Program run(String endpoints, String line) {
        return new InProcessCtl(endpoints).run(line, "");
    }

    private static String succeeds(String endpoints, String line) {
        Program result = run(endpoints, line);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }
}
