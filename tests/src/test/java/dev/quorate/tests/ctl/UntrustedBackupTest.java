/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Program;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Removes the writer of the latest backup from a real cluster. An alarm holds back the next backup. */
@Timeout(120)
@Tag("slow")
class UntrustedBackupTest extends EmbeddedNodes {
    @Test
    void verifyNamesTheRemovedWriterUntilTheNextBackup() {
        String folder = "backup-dir=" + work.resolve("backups");
        Node writer = new Node(folder);
        Node follower = new Node();
        Node next = new Node();
        cluster(writer, follower, next);
        Conditions.await("the first backup", () -> verify(follower).out().contains("equals"));
        assertThat(verify(follower).err()).isEmpty();

        next.stop();
        next.settings.put("backup-dir", work.resolve("backups").toString());
        makeLeader(next.launch());
        long revision = next.put("key", 1);
        alarm(next, AlarmAction.ACTIVATE);
        long id = writer.status().header().memberId();
        writer.stop();
        Conditions.await(
                "the removal",
                () -> next.member()
                        .cluster()
                        .memberRemove(id)
                        .handle((done, failure) -> failure == null)
                        .join());
        Conditions.await("the warning", () -> verify(follower).err().contains("full backup has left the cluster"));

        alarm(next, AlarmAction.DEACTIVATE);
        Conditions.await("the next backup", () -> {
            Program result = verify(follower);
            return result.out().contains("revision " + revision + " equals")
                    && !result.err().contains("has left");
        });
    }

    private static void alarm(Node node, AlarmAction action) {
        node.member()
                .maintenance()
                .alarm(new AlarmRequest(action, 0, AlarmType.CORRUPT))
                .join();
    }

    private Program verify(Node node) {
        return BackupCommandsTest.run(work, "backup verify DIR/backups --endpoints " + node.url, false);
    }
}
