/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.tests.harness.Program;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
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
        assertThat(refused.err()).contains("name one member with --endpoints");
        assertThat(last).doesNotExist();

        environment.clear();
        assertThat(run("quoratectl snapshot save " + last + " --endpoints " + first.url)
                        .out())
                .startsWith("Snapshot saved");
    }

    private Program run(String line) {
        List<String> words = List.of(line.split(" "));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        InProcessCtl host = new InProcessCtl("");
        Console console = new Console(
                InputStream.nullInputStream(),
                new Output(out),
                new Output(err),
                environment,
                host,
                host,
                new Resources());
        int code = Programs.named(words.get(0)).run(words.subList(1, words.size()), console);
        return new Program(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }
}
