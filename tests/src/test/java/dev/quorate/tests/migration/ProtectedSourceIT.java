/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ctl.io.SystemTimer;
import dev.quorate.migrate.Migration;
import dev.quorate.tests.harness.CommandLines;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A migration keeps the v2 authentication of real etcd 3.4, or is told not to. */
@Timeout(240)
class ProtectedSourceIT {
    private final CommandLines lines = new CommandLines(() -> {});

    @TempDir
    Path work;

    private ServerProcess startEtcd() throws IOException, InterruptedException {
        return ServerProcess.start(TestPrograms.oldEtcdProgramOrSkip("etcd"), work, List.of("--enable-v2"));
    }

    private static void protect(ServerProcess etcd) throws IOException, InterruptedException {
        etcdctl(etcd, 2, "set /a secret", "user add root:pw", "auth enable", "-u root:pw role remove guest");
    }

    private static void etcdctl(ServerProcess etcd, int api, String... commands)
            throws IOException, InterruptedException {
        String etcdctl = TestPrograms.oldEtcdProgramOrSkip("etcdctl").toString();
        for (String line : commands) {
            List<String> command = new ArrayList<>(List.of("env", "ETCDCTL_API=" + api, etcdctl));
            command.add(api == 2 ? "--timeout=1m" : "--dial-timeout=1m");
            command.add(api == 2 ? "--total-timeout=1m" : "--command-timeout=1m");
            command.add("--endpoints=http://" + etcd.endpoint());
            command.addAll(List.of(line.split(" ", -1)));
            Program result = Program.run(command);
            assertThat(result.exitCode()).as("%s: %s", line, result).isZero();
        }
    }

    private String ctl(String endpoint, String line) {
        return lines.run("quoratectl --command-timeout=1m --endpoints=" + endpoint + " " + line, work);
    }

    @Test
    void anOfflineMigrationNeedsADecision() throws IOException, InterruptedException {
        try (ServerProcess etcd = startEtcd()) {
            protect(etcd);
            etcd.stop();
        }
        Path data = work.resolve("data");
        String migrate = " migrate --data-dir DIR";

        for (String line :
                List.of("quoratectl" + migrate, "etcdctl" + migrate, "quoratectl" + migrate + " --dry-run")) {
            assertThat(lines.run(line, data)).startsWith("1 ").contains("open to every client", "--with-auth=false");
        }
        assertThatThrownBy(() -> Migration.of(data, new SystemTimer()).run(keys -> {}))
                .hasMessageContaining("open to every client");
        assertThat(data).isDirectoryNotContaining("glob:**.{v2,tmp}");

        assertThat(lines.run("quoratectl" + migrate + " --with-auth=false --to DIR.open", data))
                .startsWith("0 ")
                .contains("keys without authentication: 1;", "which is unchanged");
        assertThat(lines.run("quoratectl" + migrate + " --with-auth", data))
                .startsWith("0 ")
                .contains("keys that require a login: 1;");
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, List.of())) {
            assertThat(ctl(server.endpoint(), "get /a")).contains("user name is empty");
            assertThat(ctl(server.endpoint(), "--user=root:pw get /a")).contains("secret");
        }
    }

    @Test
    void theAdviceWorksIfBothStoresHaveAuthentication() throws IOException, InterruptedException {
        try (ServerProcess etcd = startEtcd()) {
            protect(etcd);
            etcdctl(etcd, 3, "user add root:v3", "user grant-role root root", "auth enable");
            etcd.stop();
        }
        Path data = work.resolve("data");
        String migrate = "quoratectl migrate --data-dir DIR --dry-run";

        assertThat(lines.run(migrate, data)).startsWith("0 ").contains("exist in v3 too: 1 (root);");
        assertThat(lines.run(migrate + " --with-auth", data)).startsWith("1 ").contains("disable it in one of them");

        try (ServerProcess etcd = startEtcd()) {
            etcdctl(etcd, 3, "--user=root:v3 auth disable", "user delete root", "put any key");
            etcd.stop();
        }
        assertThat(lines.run(migrate + " --with-auth", data))
                .startsWith("0 ")
                .contains("keys that require a login: 2;")
                .doesNotContain("exist in v3 too");
    }

    @Test
    void reportsHaveOneLineForEachName() throws IOException, InterruptedException {
        Path report = work.resolve("report");
        String line = "empty directory\t\"/a\\nb\"";
        try (ServerProcess etcd = startEtcd();
                Target target = new Target()) {
            etcdctl(etcd, 2, "mkdir /a\nb");
            assertThat(ctl(target.url(), "migrate --dry-run --report=DIR/report --from=http://" + etcd.endpoint()))
                    .startsWith("0 ");
            assertThat(Files.readAllLines(report)).contains(line);
            etcd.stop();
        }
        assertThat(lines.run("quoratectl migrate --data-dir DIR/data --report=DIR/report", work))
                .startsWith("0 ");
        assertThat(Files.readAllLines(report)).containsExactly(line);
    }

    @Test
    void aLiveCopyNeedsAProtectedTargetOrTheFlag() throws IOException, InterruptedException {
        try (ServerProcess etcd = startEtcd();
                Target target = new Target()) {
            protect(etcd);
            String from = "http://root:pw@" + etcd.endpoint();

            CopyRun refused = CopyRun.start(target.url(), from);
            assertThat(refused.stop()).as(refused.output()).isOne();
            assertThat(refused.output()).contains("open to every client", "--with-auth=false");
            assertThat(target.revision()).isOne();

            assertThat(ctl(target.url(), "migrate --dry-run --with-auth=false --from=" + from))
                    .startsWith("0 ")
                    .contains("keys without authentication: 1;");

            for (String line : List.of(
                    "user add root:pw",
                    "user grant-role root root",
                    "role add copy",
                    "role grant-permission copy readwrite / --from-key",
                    "user add copy:pw",
                    "user grant-role copy copy",
                    "auth enable")) {
                assertThat(ctl(target.url(), line)).startsWith("0 ");
            }
            assertThat(ctl(target.url(), "migrate --dry-run --from=" + from))
                    .startsWith("1 ")
                    .contains("give one of its users with --user");
            assertThat(ctl(target.url(), "migrate --dry-run --user=copy:pw --from=http://" + etcd.endpoint()))
                    .startsWith("1 ")
                    .contains("as user:password@host in --from");
            CopyRun copy = CopyRun.start(target.url(), from, "--user=copy:pw");
            assertThat(copy.stop()).as(copy.output()).isZero();
            assertThat(copy.output()).doesNotContain("without authentication");
            assertThat(ctl(target.url(), "--user=root:pw get /a")).contains("secret");
        }
    }
}
