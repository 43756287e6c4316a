/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The shortest form of a command loses and exposes nothing. */
@Tag("slow")
@Timeout(120)
class SafeCommandsTest extends EmbeddedNodes {
    private final Node node = new Node("storage=bbolt");

    @BeforeEach
    void start() {
        node.launch().member();
    }

    private Program run(String line, String input) {
        return CommandLines.runInRealTime(
                List.of(line.replace("DIR", work.toString()).split(" ")),
                Map.of("ETCDCTL_ENDPOINTS", node.url, "ETCDCTL_COMMAND_TIMEOUT", "60s"),
                input);
    }

    private String succeeds(String line) {
        Program result = run(line, "");
        assertThat(result.exitCode()).as("%s: %s", line, result).isZero();
        return result.out();
    }

    private ResponseHeader restore(String command, String name) {
        succeeds(command + " --data-dir DIR/" + name);
        try (EmbeddedMember member =
                EmbeddedMember.on(work.resolve(name)).storage("bbolt").start()) {
            return member.maintenance().status().join().header();
        }
    }

    @Test
    void aRestoreRaisesTheRevisionAndSeparatesDifferentData() {
        succeeds("quoratectl put key old");
        succeeds("quoratectl snapshot save DIR/old.db");
        succeeds("quoratectl put key new");
        succeeds("quoratectl snapshot save DIR/new.db");

        ResponseHeader first = restore("quoratectl snapshot restore DIR/new.db", "a");
        ResponseHeader kept = restore("quoratectl snapshot restore DIR/new.db --bump-revision 0", "b");
        assertThat(kept.revision()).isEqualTo(3);
        assertThat(restore("quoratectl snapshot restore DIR/new.db --mark-compacted", "c")
                        .revision())
                .isGreaterThan(first.revision());
        assertThat(kept.clusterId())
                .isNotEqualTo(first.clusterId())
                .isNotEqualTo(restore("quoratectl snapshot restore DIR/old.db --bump-revision 0", "d")
                        .clusterId());
        assertThat(run("quoratectl snapshot restore DIR/new.db --mark-compacted=false --dry-run", "")
                        .err())
                .contains("contradicts --bump-revision");

        ResponseHeader ofEtcd = restore("etcdutl snapshot restore DIR/new.db", "e");
        assertThat(ofEtcd.revision()).isEqualTo(3);
        assertThat(restore("etcdctl snapshot restore DIR/old.db", "f").clusterId())
                .isEqualTo(ofEtcd.clusterId());
    }

    @Test
    void noUserLogsInWithAnEmptyPassword() {
        for (String line : List.of(
                "user add root --interactive=false", "user add root:", "user passwd root --interactive=false")) {
            assertThat(run("quoratectl " + line, "\n").err()).startsWith("Error: the password is empty");
        }
        assertThat(succeeds("quoratectl user list")).isEmpty();

        succeeds("etcdctl user add root:");
        succeeds("quoratectl user grant-role root root");
        succeeds("quoratectl auth enable");
        assertThatThrownBy(() ->
                        node.member().services().auth().authenticate("root", "").join())
                .hasMessageContaining(EtcdError.AUTH_FAILED.text());
    }

    @Test
    void noCommandReadsTheStoreOfARunningMember() {
        String file = " DIR/m1/member/snap/db";
        List<String> lines = List.of("snapshot status" + file, "file hashkv" + file, "export --snapshot" + file);
        for (String line : lines) {
            Program result = run("quoratectl " + line, "");
            assertThat(result.exitCode()).as(line).isNotZero();
            assertThat(result.err()).contains("running member", "snapshot save");
        }
        node.stop();
        for (String line : lines) {
            assertThat(new CommandLines(() -> {}).run("quoratectl " + line, work))
                    .startsWith("0 ");
        }
    }

    /** The program exits on SIGTERM, and leaves a child that ignores it. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void aLostLockStopsItsProgramAndAllDescendants() throws IOException {
        Files.writeString(work.resolve("job"), """
            cd "${0%/*}"
            trap 'touch asked; exit 0' TERM
            (sh -c 'trap "" TERM; echo $$ > orphan.tmp; mv orphan.tmp orphan; exec sleep 110' &)
            until [ -e orphan ]; do sleep 0.05; done
            sh -c 'trap "" TERM; echo $$ > pid.tmp; mv pid.tmp pid; exec sleep 110' &
            wait
            """);
        CompletableFuture<Program> holder = CompletableFuture.supplyAsync(
                () -> run("quoratectl lock --ttl 20 job -- sh DIR/job", ""), task -> new Thread(task).start());
        Conditions.await("the child", () -> Files.exists(work.resolve("pid")));
        ProcessHandle child = ProcessHandle.of(
                        Long.parseLong(Files.readString(work.resolve("pid")).strip()))
                .orElseThrow();
        ProcessHandle orphan = ProcessHandle.of(
                        Long.parseLong(Files.readString(work.resolve("orphan")).strip()))
                .orElseThrow();
        try {
            succeeds("quoratectl del --prefix job/");

            assertThat(holder.join().exitCode()).isOne();
            assertThat(holder.join().err()).contains("stopped the program", "the lock is lost");
            assertThat(work.resolve("asked")).exists();
            Conditions.await("the kill", () -> child.info().command().isEmpty()); // also if it is not reaped
            Conditions.await(
                    "the kill of the orphan", () -> orphan.info().command().isEmpty());
        } finally {
            orphan.destroyForcibly();
            child.destroyForcibly();
        }
    }

    /** The key would block etcd's own clients for ever. */
    @ParameterizedTest
    @EnabledOnOs(OS.LINUX)
    @ValueSource(strings = {"quoratectl lock job", "quoratectl lock job -- sleep 110", "quoratectl elect job a"})
    void aCommandWhoseKeyIsOverwrittenFailsAndDeletesIt(String command) {
        CompletableFuture<Program> holder =
                CompletableFuture.supplyAsync(() -> run(command, ""), task -> new Thread(task).start());
        String list = "quoratectl get --prefix --keys-only job/";
        Conditions.await("the key", () -> !run(list, "").out().isBlank());
        succeeds("quoratectl put " + run(list, "").out().strip() + " overwritten");

        assertThat(holder.join().exitCode()).isOne();
        assertThat(run(list, "").out()).isBlank();
    }
}
