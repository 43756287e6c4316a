/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Program;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands in a shell that exports the endpoints of several members. */
@Tag("slow")
class ExportedEndpointsTest extends EmbeddedNodes {
    private final Map<String, String> environment = new HashMap<>(Map.of("ETCDCTL_COMMAND_TIMEOUT", "60s"));

    @Test
    void savesASnapshotWithAQuorumAndAsksForOneEndpointWithout() {
        Node first = new Node();
        Node second = new Node();
        Node third = new Node();
        cluster(first, second, third);
        first.put("key", 1);
        environment.put("ETCDCTL_ENDPOINTS", third.url + "," + second.url + "," + first.url);
        Path file = work.resolve("saved.db");

        assertThat(run("etcdctl snapshot save " + file).err()).contains("one selected node");
        assertThat(run("quoratectl snapshot save --latest=false " + file).err()).contains("one selected node");
        assertThat(run("quoratectl snapshot save " + file).out()).startsWith("Snapshot saved");
        assertThat(run("quoratectl export --snapshot " + file).out()).contains("\"key\":\"key\"");

        second.stop();
        third.stop();
        Path last = work.resolve("last.db");
        environment.put("ETCDCTL_COMMAND_TIMEOUT", "300ms");
        Program refused = run("quoratectl snapshot save " + last);
        assertThat(refused.exitCode()).isEqualTo(5);
        assertThat(refused.err()).contains("--latest=false --endpoints MEMBER");
        assertThat(last).doesNotExist();

        environment.remove("ETCDCTL_COMMAND_TIMEOUT");
        assertThat(run("quoratectl snapshot save " + last + " --latest=false --endpoints " + first.url)
                        .out())
                .startsWith("Snapshot saved");
    }

    @Test
    void onlyTheFlagForEndpointsOverridesItsVariable() {
        Node node = single();
        node.put("key", 1);
        environment.put("ETCDCTL_ENDPOINTS", node.url + "," + node.url);
        String flag = " --endpoints " + node.url;

        assertThat(run("quoratectl endpoint status").out()).hasLineCount(2);
        assertThat(run("quoratectl endpoint status" + flag).out()).hasLineCount(1);
        assertThat(run("quoratectl __complete" + flag + " get k").out()).contains("key\t");
        assertThat(CommandLines.runInRealTime(
                                List.of("quoratectl", "shell", "--endpoints", node.url),
                                environment,
                                "endpoint status\n")
                        .out())
                .hasLineCount(1);
        assertThat(run("etcdctl endpoint status" + flag).err())
                .contains("conflicting environment variable ETCDCTL_ENDPOINTS");

        environment.put("ETCDCTL_USER", "root:secret");
        assertThat(run("quoratectl get key --user ann:secret" + flag).err())
                .contains("conflicting environment variable ETCDCTL_USER");
    }

    @Test
    void refusesEndpointsThatSrvRecordsWouldReplace() {
        String line = "quoratectl endpoint status --endpoints " + single().url;
        environment.put("ETCDCTL_DISCOVERY_SRV", "quorate.invalid");
        Program refused = run(line);
        assertThat(refused.exitCode()).isOne();
        assertThat(refused.err()).contains("ETCDCTL_DISCOVERY_SRV", "unset the variable");

        environment.put("ETCDCTL_DISCOVERY_SRV", "");
        assertThat(run(line).out()).hasLineCount(1);
    }

    private Program run(String line) {
        return CommandLines.runInRealTime(List.of(line.split(" ")), environment, "");
    }
}
