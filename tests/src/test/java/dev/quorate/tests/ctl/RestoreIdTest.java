/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.server.embed.Snapshots;
import dev.quorate.server.offline.SnapshotRestore;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Each restore has its own revision and IDs, and the members of one restore share them. */
@Tag("slow")
@Timeout(120)
class RestoreIdTest extends EmbeddedNodes {
    private final Node m1 = new Node();
    private final Node m2 = new Node();
    private final Node m3 = new Node();

    @BeforeEach
    void save() throws IOException {
        nodes.forEach(node -> node.settings.putAll(Map.of("initial-cluster", initialCluster(), "storage", "bbolt")));
        try (EmbeddedMember source = EmbeddedMember.inMemory().start()) {
            for (String day : List.of("monday", "tuesday")) {
                source.client().put("day", day);
                Snapshots.save(source.client(), work.resolve(day + ".db"));
            }
        }
    }

    private Program run(String line) {
        String words = "quoratectl snapshot " + line.replace("DIR", work.toString());
        return CommandLines.runInRealTime(List.of(words.split(" ")), Map.of(), "");
    }

    private Program succeeds(String line) {
        Program result = run(line);
        assertThat(result.exitCode()).as("%s: %s", line, result).isZero();
        return result;
    }

    private String fails(String line) {
        Program result = run(line);
        assertThat(result.exitCode()).as("%s: %s", line, result).isNotZero();
        return result.err();
    }

    private String newId(String file) {
        return succeeds("restore-id DIR/" + file).out().strip();
    }

    private String idAt(Duration offset) {
        return SnapshotRestore.newId(
                work.resolve("monday.db"), Instant.now().plus(offset).toEpochMilli());
    }

    private String restore(String file, Node node) {
        return "restore DIR/" + file + " --data-dir DIR/" + node.name + " --name " + node.name
                + " --initial-advertise-peer-urls " + node.peerUrl + " --initial-cluster " + initialCluster();
    }

    private ResponseHeader restoreAndStart(String file, Node... members) throws IOException {
        String id = newId(file);
        for (Node node : members) {
            DurableFiles.deleteTree(work.resolve(node.name));
            succeeds(restore(file, node) + " --restore-id " + id);
            node.launch();
        }
        return members[0].status().header();
    }

    private ResponseHeader headerOf(String directory) {
        try (EmbeddedMember member = EmbeddedMember.on(work.resolve(directory)).start()) {
            return member.maintenance().status().join().header();
        }
    }

    private void assertUnfinished(Node node) {
        assertThatThrownBy(() -> node.launch().member()).hasMessageContaining("has not finished");
        node.stop();
    }

    @Test
    void aSecondRestoreWithOneMemberDownRepeatsNoRevisionOrId() throws IOException {
        ResponseHeader first = restoreAndStart("tuesday.db", m1, m2, m3);
        assertThat(Long.toString(first.revision())).hasSize(14);
        assertThat(nodes).allMatch(node -> node.status().header().revision() == first.revision());
        long served = Conditions.retry("a write", () -> m3.put("lost", 1), revision -> true);
        nodes.forEach(Node::stop);

        ResponseHeader second = restoreAndStart("tuesday.db", m1, m2);

        assertThat(second.revision()).isGreaterThan(served + 1);
        assertThat(second.clusterId()).isNotEqualTo(first.clusterId());
        assertThat(second.memberId()).isNotEqualTo(first.memberId());
        assertThat(m2.member().client().get("lost")).isEmpty();
    }

    @Test
    void oneMemberMakesItsOwnId() {
        succeeds("restore DIR/tuesday.db --data-dir DIR/a");
        ResponseHeader first = headerOf("a");
        Program again = succeeds("restore DIR/tuesday.db --data-dir DIR/b");
        ResponseHeader second = headerOf("b");
        succeeds("restore DIR/monday.db --data-dir DIR/c");

        assertThat(again.err())
                .contains("raised the revision to " + second.revision())
                .doesNotContain("warning");
        assertThat(second.clusterId()).isNotEqualTo(first.clusterId());
        assertThat(second.revision()).isGreaterThan(first.revision());
        assertThat(headerOf("c").revision()).isGreaterThan(second.revision());
    }

    /** A script that ignores the failure goes on to start the members. */
    @Test
    void severalMembersWithoutAnIdStartNoEmptyCluster() {
        assertThat(fails(restore("monday.db", m1) + " --dry-run")).contains("snapshot restore-id");
        assertThat(work.resolve("m1")).doesNotExist();
        assertThat(fails(restore("monday.db", m1))).contains("snapshot restore-id", "on one machine", "each attempt");
        assertThat(fails(restore("monday.db", m2) + " --restore-id=")).contains("snapshot restore-id");
        assertThat(fails(restore("mondy.db", m3))).contains("snapshot restore-id");
        nodes.forEach(this::assertUnfinished);

        String id = newId("monday.db");
        for (Node node : nodes) {
            succeeds(restore("monday.db", node) + " --restore-id " + id);
            assertThat(work.resolve(node.name).toFile().list()).containsExactly("member");
            node.launch();
        }
        assertThat(m3.member().client().get("day").orElseThrow().text()).isEqualTo("monday");
    }

    @Test
    void aRejectedRestoreLeavesExistingDataAlone() {
        succeeds("restore DIR/monday.db --data-dir DIR/m1");

        assertThat(fails(restore("monday.db", m1))).contains("not empty");

        assertThat(work.resolve("m1").toFile().list()).containsExactly("member");
    }

    @Test
    void rejectsAnIdOfAnotherFileOrTime() throws IOException {
        String restore = restore("monday.db", m1) + " --restore-id ";
        assertThat(fails(restore + newId("tuesday.db"))).contains("another file");
        assertUnfinished(m1);
        for (int minutes : List.of(-70, 70)) {
            assertThat(fails(restore + idAt(Duration.ofMinutes(minutes))))
                    .containsSubsequence("more than an hour", "restore nothing", "member remove", "restore-id");
        }
        for (String text : List.of("x", "-", "1800000000000-5f0c", "9".repeat(20) + "-" + "0".repeat(16))) {
            assertThat(fails(restore.strip() + "=" + text)).contains("is not a restore ID");
        }
        String id = idAt(Duration.ofMinutes(-50));
        String otherTime = idAt(Duration.ZERO).replaceFirst("-.*", id.substring(id.indexOf('-')));
        assertThat(fails(restore + otherTime)).contains("mistyped");
        succeeds(restore + id + " --dry-run");

        Path file = work.resolve("monday.db");
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 1]++;
        Files.write(file, bytes);
        assertThat(fails(restore + id + " --skip-hash-check")).contains("another file");
        assertUnfinished(m1);
    }

    @Test
    void printsNoIdForAFileThatIsNoSnapshot() throws IOException {
        Files.writeString(work.resolve("text"), "no snapshot");

        assertThat(fails("restore-id DIR/text")).startsWith("Error: ");
        assertThat(fails("restore-id DIR/missing")).contains("no such file");
        assertThat(fails("restore-id DIR")).contains("is a directory");
    }

    @Test
    void anExplicitBumpNeedsNoIdAndDecidesTheRevisionBesideOne() {
        for (Node node : List.of(m1, m2)) {
            succeeds(restore("monday.db", node) + " --bump-revision 100");
            node.launch();
        }
        assertThat(m1.status().header().revision()).isEqualTo(102);

        String restore = "restore DIR/monday.db --bump-revision 0 --data-dir DIR/";
        succeeds(restore + "a");
        succeeds(restore + "b --restore-id " + newId("monday.db"));
        ResponseHeader withId = headerOf("b");
        assertThat(withId.revision()).isEqualTo(2);
        assertThat(withId.clusterId()).isNotEqualTo(headerOf("a").clusterId());
    }

    @Test
    void aLargeRevisionRisesToMicrosecondsOrWithAWarning() {
        long micros = Instant.now().toEpochMilli() * 1000;
        for (long bump : List.of(micros - 60_000_000, 2 * micros)) {
            succeeds("restore DIR/monday.db --data-dir DIR/" + bump + " --bump-revision " + bump);
            Program restore =
                    succeeds("restore DIR/" + bump + "/member/snap/db --skip-hash-check --data-dir DIR/after" + bump);
            long revision = headerOf("after" + bump).revision();

            if (bump < micros) {
                assertThat(restore.err()).doesNotContain("the clock is behind");
                assertThat(revision).isBetween(micros, Instant.now().toEpochMilli() * 1000);
            } else {
                assertThat(restore.err()).contains("warning: the clock is behind the revision");
                assertThat(revision).isEqualTo(2 + bump + 1_000_000_000);
            }
        }
    }
}
