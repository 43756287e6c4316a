/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.testing.ObservedFiles;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.datadir.FileTree;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code quoratectl recover} says if no instance responds. */
@Tag("slow")
class RecoverCommandTest {
    private final String peerUrl = ServerCommand.url(Ports.next());

    @TempDir
    Path data;

    private EmbeddedMember start(boolean autopilot) {
        return EmbeddedMember.on(ObservedFiles.quick(data))
                .name("a")
                .storage("bbolt")
                .initialCluster("a=" + peerUrl)
                .settings(Map.of(
                        "autopilot",
                        String.valueOf(autopilot),
                        "initial-advertise-peer-urls",
                        peerUrl,
                        "listen-peer-urls",
                        peerUrl,
                        "heartbeat-interval",
                        "10",
                        "election-timeout",
                        "100"))
                .start();
    }

    private static Program run(String line) {
        return new InProcessCtl("unused.invalid:2379").run("recover " + line, "");
    }

    private void assertFails(String line, String cause) throws IOException {
        FileTree before = FileTree.read(data);
        Program result = run(line);
        assertThat(result.exitCode()).isNotZero();
        assertThat(result.err()).contains(cause).doesNotContain("Exception");
        assertThat(FileTree.read(data)).isEqualTo(before);
    }

    @Test
    void refusesADirectoryWithoutAMember() throws IOException {
        assertFails("--yes", "data-dir");
        assertFails("--yes --data-dir=" + data + " extra", "takes no arguments");
        assertFails("--yes --data-dir=" + data, "holds no member");
        assertFails("--yes --data-dir=" + data.resolve("missing"), "missing");
    }

    @Test
    void refusesAMemberThatHasNeverRunWithTheAutopilot() throws IOException {
        start(false).close();
        assertFails("--yes --data-dir=" + data, "has never run with the autopilot");
    }

    @Test
    void leavesARequestForAStoppedInstanceOnlyIfConfirmed() throws IOException {
        start(true).close();
        FileTree before = FileTree.read(data);
        Program check = run("--data-dir=" + data);
        assertThat(check.exitCode()).isZero();
        assertThat(check.out()).contains("The instance is stopped, and has a log up to index", "Nothing was changed");
        assertThat(FileTree.read(data)).isEqualTo(before);

        Path request = data.resolve("member/recover.yes");
        Program confirmed = run("--yes --data-dir=" + data);
        assertThat(confirmed.exitCode()).isZero();
        assertThat(confirmed.out()).contains("Start it within 60 minutes", "To cancel, delete " + request);
        assertThat(request).exists();
    }

    @Test
    void withdrawsARequestThatARunningInstanceIgnores() {
        start(true).close();
        try (EmbeddedMember member = start(false)) {
            Program result = run("--yes --timeout=100ms --data-dir=" + data);
            assertThat(result.exitCode()).isNotZero();
            assertThat(result.err()).contains("does not respond, so the request is withdrawn");
            assertThat(data.resolve("member/recover.yes")).doesNotExist();
            member.client().put("key", "value");
        }
    }
}
