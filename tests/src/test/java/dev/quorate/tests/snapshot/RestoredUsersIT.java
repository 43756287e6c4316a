/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.server.offline.SnapshotRestore;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users, passwords and permissions in snapshots that real etcd and Quorate restore from each other. */
class RestoredUsersIT {
    private static final String AS_ROOT = "--user=root:123";

    @TempDir
    Path work;

    private static Program ctl(ServerProcess server, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(
                List.of(TestPrograms.etcdProgramOrSkip("etcdctl").toString(), "--endpoints=" + server.endpoint()));
        command.addAll(List.of("--dial-timeout=30s", "--command-timeout=30s")); // a login counts as dialling
        command.addAll(List.of(arguments));
        return Program.run(command);
    }

    private static void run(ServerProcess server, String... arguments) throws IOException, InterruptedException {
        Program result = ctl(server, arguments);
        assertThat(result.exitCode()).as("%s", result).isZero();
    }

    private static void createUsers(ServerProcess server) throws IOException, InterruptedException {
        run(server, "put", "app/1", "one");
        run(server, "user", "add", "root:123");
        run(server, "user", "grant-role", "root", "root");
        run(server, "user", "add", "ann:secret");
        run(server, "role", "add", "reader");
        run(server, "role", "grant-permission", "reader", "read", "app/", "--prefix");
        run(server, "user", "grant-role", "ann", "reader");
        run(server, "auth", "enable");
    }

    private static void assertRights(ServerProcess server) throws IOException, InterruptedException {
        Program read = ctl(server, "get", "app/1", "--user=ann:secret");
        assertThat(read.out()).as("%s", read).isEqualTo("app/1\none\n");
        assertThat(ctl(server, "get", "app/1").err()).contains("user name is empty");
        assertThat(ctl(server, "get", "app/1", "--user=ann:wrong").err()).contains("authentication failed");
        assertThat(ctl(server, "get", "other", "--user=ann:secret").err()).contains("permission denied");
        assertThat(ctl(server, "put", "app/1", "x", "--user=ann:secret").err()).contains("permission denied");
        run(server, "put", "other", "x", AS_ROOT);
    }

    @Test
    void keepTheirPasswordsAndRights() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        Path ofEtcd = work.resolve("etcd.snapshot");
        Path ofQuorate = work.resolve("quorate.snapshot");
        Path first = Files.createDirectories(work.resolve("first"));
        Path second = Files.createDirectories(work.resolve("second"));
        Path third = Files.createDirectories(work.resolve("third"));
        try (ServerProcess real = ServerProcess.start(etcd, first, List.of())) {
            createUsers(real);
            assertRights(real);
            run(real, "snapshot", "save", ofEtcd.toString(), AS_ROOT);
        }
        SnapshotRestore.of(ofEtcd, second.resolve("data")).run();
        try (ServerProcess quorate = ServerProcess.start(TestPrograms.quorate(), second, List.of())) {
            assertRights(quorate);
            run(quorate, "user", "add", "bob:secret", AS_ROOT);
            assertThat(ctl(quorate, "snapshot", "save", ofQuorate.toString(), "--user=ann:secret")
                            .err())
                    .contains("permission denied");
            run(quorate, "snapshot", "save", ofQuorate.toString(), AS_ROOT);
        }
        String restore = TestPrograms.etcdProgramOrSkip("etcdutl").toString();
        Program restored = Program.run(
                List.of(restore, "snapshot", "restore", ofQuorate.toString(), "--data-dir=" + third.resolve("data")));
        assertThat(restored.exitCode()).as("%s", restored).isZero();
        try (ServerProcess real = ServerProcess.start(etcd, third, List.of())) {
            assertRights(real);
            assertThat(ctl(real, "get", "app/1", "--user=bob:secret").err()).contains("permission denied");
        }
    }
}
