/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code snapshot save} gives a current snapshot, and replaces no better file. */
@Tag("slow")
@Timeout(300)
class SafeSnapshotTest extends EmbeddedNodes {
    private static final String SAVE = "quoratectl snapshot save FILE";

    private Path file() {
        return work.resolve("backup.db");
    }

    @Test
    void replacesAnEmptyFileAndEarlierSnapshotsOfTheStore() throws IOException {
        Node node = single();
        Files.createFile(file());
        succeeds(node, SAVE);
        String lease = succeeds(node, "quoratectl lease grant 600").out().split(" ")[1];
        succeeds(node, "quoratectl put session 1 --lease " + lease);
        succeeds(node, SAVE);
        succeeds(node, "quoratectl lease revoke " + lease);
        node.put("a", 1);
        node.put("z", 1);
        succeeds(node, SAVE);
        succeeds(node, SAVE);
        node.put("z", 2);
        succeeds(node, "quoratectl del a");
        succeeds(node, SAVE);
        node.compact();
        succeeds(node, SAVE);

        node.stop();
        succeeds(node, "quoratectl snapshot restore FILE --data-dir " + work.resolve("m2"));
        succeeds(node, SAVE + " --data-dir " + work.resolve("m2"));
        assertThat(succeeds(node, "quoratectl export --snapshot FILE").out()).contains("\"vv\"");
    }

    @Test
    void keepsAFileThatTheSnapshotDoesNotContinue() throws IOException {
        Node lost = single();
        lost.put("key", 1);
        lost.put("key", 2);
        succeeds(lost, SAVE);
        Node empty = single();
        assertKept(empty, SAVE, "revision 3");

        empty.put("other", 1);
        empty.put("key", 1);
        empty.put("key", 2);
        assertKept(empty, SAVE, "none of its keys");
        succeeds(lost, "quoratectl del key");
        assertKept(lost, SAVE, "none of its keys");
        empty.stop();
        assertKept(empty, SAVE + " --data-dir " + work.resolve(empty.name), "none of its keys");
        succeeds(lost, SAVE + " --no-clobber=false");

        Files.writeString(file(), "notes");
        assertKept(lost, SAVE, "cannot be compared");
        succeeds(lost, "etcdctl snapshot save FILE");
    }

    @Test
    void needsAQuorumAndPrintsTheCommandThatDoesNot() {
        Node first = new Node();
        Node second = new Node();
        Node third = new Node();
        cluster(first, second, third);
        third.stop();
        first.put("acknowledged", 1);
        succeeds(second, SAVE);
        assertThat(succeeds(second, "quoratectl export --snapshot FILE").out()).contains("acknowledged");

        first.stop();
        Program rejected = run(second, SAVE + " --command-timeout 1h");
        assertThat(rejected.exitCode()).isEqualTo(5);
        String advice = rejected.err().substring(rejected.err().indexOf("quoratectl snapshot save"));
        succeeds(second, advice.strip());
        succeeds(second, "etcdctl snapshot save FILE");
    }

    @Test
    void savesALearnerWithAWarning() {
        Node voter = single();
        Node learner = new Node("initial-cluster-state=existing");
        succeeds(voter, "quoratectl member add m2 --learner --peer-urls " + learner.peerUrl);
        learner.settings.put("initial-cluster", initialCluster());
        learner.launch().member();

        assertThat(succeeds(learner, SAVE).err()).contains("warning", "learner");
        assertThat(run(learner, SAVE + " --latest").exitCode()).isEqualTo(5);
    }

    @Test
    void savesAStoreWithAnAlarm() {
        Node node = single("quota-backend-bytes=200000");
        Conditions.await(
                "a full store",
                () -> run(node, "quoratectl put key " + "v".repeat(100_000))
                        .err()
                        .contains("space exceeded"));

        assertThat(succeeds(node, SAVE).err()).isEmpty();

        node.member()
                .maintenance()
                .alarm(new AlarmRequest(AlarmAction.ACTIVATE, 0, AlarmType.CORRUPT))
                .join();
        succeeds(node, SAVE);
    }

    private void assertKept(Node node, String line, String reason) throws IOException {
        byte[] before = Files.readAllBytes(file());
        Program result = run(node, line);
        assertThat(result.exitCode()).isEqualTo(5);
        assertThat(result.err()).contains(reason, "--no-clobber=false");
        assertThat(file()).hasBinaryContent(before);
        assertThat(work).isDirectoryNotContaining("glob:**.part");
    }

    private Program succeeds(Node node, String line) {
        Program result = run(node, line);
        assertThat(result.exitCode()).as("%s: %s", line, result).isZero();
        return result;
    }

    private Program run(Node node, String line) {
        return CommandLines.runInRealTime(
                List.of(line.replace("FILE", file().toString()).split(" ")), Map.of("ETCDCTL_ENDPOINTS", node.url), "");
    }
}
