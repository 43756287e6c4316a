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
        return lines.run(
                "quoratectl --dial-timeout=1m --command-timeout=1m --endpoints=" + endpoint + " " + line, work);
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
    void addsNoV2UserToAProtectedV3Store() throws IOException, InterruptedException {
        try (ServerProcess etcd = startEtcd()) {
            etcdctl(etcd, 2, "set /network/config x", "user add flannel:old", "role add all");
            etcdctl(etcd, 2, "role grant all --path /* --readwrite", "user grant flannel --roles all");
            etcdctl(etcd, 3, "put /secrets/db hidden", "user add root:v3", "user grant-role root root", "auth enable");
            etcdctl(etcd, 3, "--user=root:v3 put any key");
            etcd.stop();
        }
        Path data = work.resolve("data");
        String migrate = "quoratectl migrate --data-dir DIR";

        for (String flags : List.of("", " --dry-run", " --to DIR.new")) {
            assertThat(lines.run(migrate + " --with-auth" + flags, data))
                    .startsWith("1 ")
                    .contains("reach its keys: all, flannel;", "Migrate without --with-auth");
        }
        assertThat(data).isDirectoryNotContaining("glob:**.{v2,tmp}");
        assertThat(work.resolve("data.new/member")).doesNotExist();
        assertThat(lines.run(migrate + " --with-auth=false --dry-run", data)).contains("keys that require a login: 1;");

        assertThat(lines.run(migrate, data))
                .startsWith("0 ")
                .contains("v2 users and roles left out: 2 (flannel, all)")
                .doesNotContain("--with-auth");
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, List.of())) {
            String at = server.endpoint();
            assertThat(ctl(at, "get /secrets/db")).contains("user name is empty");
            assertThat(ctl(at, "--user=flannel:old get /secrets/db")).contains("authentication failed");
            for (String line : List.of(
                    "user add flannel:new",
                    "role add network",
                    "role grant-permission network read /network/ --prefix",
                    "user grant-role flannel network")) {
                assertThat(ctl(at, "--user=root:v3 " + line)).startsWith("0 ");
            }
            assertThat(ctl(at, "--user=flannel:new get /network/config")).startsWith("0 /network/config");
            assertThat(ctl(at, "--user=flannel:new get /secrets/db")).contains("permission denied");
        }
    }

    @Test
    void aV3UserGainsProtectedV2KeysOnlyByADecision() throws IOException, InterruptedException {
        try (ServerProcess etcd = startEtcd()) {
            protect(etcd);
            etcdctl(etcd, 3, "role add wide", "role grant-permission wide read / --prefix");
            etcdctl(etcd, 3, "role add narrow", "role grant-permission narrow readwrite /b --prefix");
            etcdctl(etcd, 3, "user add app:v3", "user grant-role app wide", "user grant-role app narrow");
            etcdctl(etcd, 3, "user add web:v3", "user grant-role web narrow");
            etcdctl(etcd, 3, "user add admin:v3", "user grant-role admin root");
            etcdctl(etcd, 3, "user add root:v3", "user grant-role root root", "put any key", "auth enable");
            etcd.stop();
        }
        Path data = work.resolve("data");
        String migrate = "quoratectl migrate --data-dir DIR";

        for (String flags : List.of("", " --dry-run", " --to DIR.new")) {
            assertThat(lines.run(migrate + flags, data))
                    .startsWith("1 ")
                    .contains("keys that v2 protected: admin, app;", "--with-auth=false");
        }
        assertThat(data).isDirectoryNotContaining("glob:**.{v2,tmp}");
        assertThat(lines.run(migrate + " --with-auth=false --to DIR.new", data))
                .startsWith("0 ")
                .contains("keys that v2 protected: 3 (admin, app, root);", "keys that require a login: 1;");

        try (ServerProcess etcd = startEtcd()) {
            etcdctl(etcd, 3, "--user=root:v3 user revoke-role app wide", "--user=root:v3 user revoke-role admin root");
            etcd.stop();
        }
        assertThat(lines.run(migrate, data)).startsWith("0 ").contains("keys that v2 protected: 1 (root);");
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, List.of())) {
            assertThat(ctl(server.endpoint(), "--user=app:v3 get /a")).contains("permission denied");
        }
    }

    @Test
    void mixesNoUsersIfTheV2StoreIsProtected() throws IOException, InterruptedException {
        try (ServerProcess etcd = startEtcd()) {
            etcdctl(etcd, 2, "role add gone", "user add ann:pw", "user grant ann --roles gone", "role remove gone");
            protect(etcd);
            etcdctl(etcd, 3, "role add gone", "role grant-permission gone readwrite / --prefix");
            etcdctl(etcd, 3, "user add root:v3", "user add app:v3", "user grant-role app gone");
            etcdctl(etcd, 3, "user grant-role root root", "auth enable", "--user=root:v3 put any key");
            etcd.stop();
        }
        Path data = work.resolve("data");
        String migrate = "quoratectl migrate --data-dir DIR";

        assertThat(lines.run(migrate + " --with-auth=false --dry-run", data))
                .startsWith("0 ")
                .contains("exist in v3 too: 1 (root);", "the keys that v2 protected: 2 (app, root);");
        assertThat(lines.run(migrate + " --with-auth", data)).startsWith("1 ").contains("Migrate without --with-auth");

        try (ServerProcess etcd = startEtcd()) {
            etcdctl(etcd, 3, "--user=root:v3 auth disable", "user delete root", "put any key");
            etcd.stop();
        }
        assertThat(lines.run(migrate + " --with-auth", data))
                .startsWith("1 ")
                .contains("could reach its keys: app;", "etcdctl user delete");

        try (ServerProcess etcd = startEtcd()) {
            etcdctl(etcd, 3, "user delete app", "put any key");
            etcd.stop();
        }
        assertThat(lines.run(migrate + " --with-auth", data))
                .startsWith("0 ")
                .contains("keys that require a login: 2;");
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, List.of())) {
            assertThat(ctl(server.endpoint(), "--user=root:pw get /a")).contains("secret");
            assertThat(ctl(server.endpoint(), "--user=ann:pw get /a")).contains("permission denied");
        }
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
