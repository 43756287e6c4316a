/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Quorate;
import dev.quorate.api.inbound.Auth;
import dev.quorate.api.model.AuthUserAddRequest;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.ServerCommand;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Instances in one JVM whose settings are wrong, or change. */
@Timeout(300)
@Tag("extended")
class AutopilotSettingsIT extends AutopilotInstances {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            name=a&wal-dir=unused                                    | binds a member to one directory
            name=a&autopilot-remove-after=0s                         | must be >0
            name=A                                                   | is not in --initial-cluster: correct the name
            name=d&initial-advertise-peer-urls=http://a.invalid:2380 | must both be those of a seed, or both differ
            """)
    void refusesBadSettingsBeforeItWrites(String settings, String cause) {
        Path data = work.resolve("data");
        String url = "file:" + data + "?autopilot=true&initial-cluster=a=http://a.invalid:2380&" + settings;
        assertThatThrownBy(() -> Quorate.open(url)).hasMessageContaining(cause);
        assertThat(data).doesNotExist();
    }

    @Test
    void namesTheMissingSeedsAtTheStartLimitAndReleasesItsDirectory() {
        String url = "file:" + work + "?autopilot=true&name=a&initial-cluster=" + initialCluster();
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> Quorate.builder(url)
                            .startLimit(Duration.ofMillis(300))
                            .open())
                    .hasCauseInstanceOf(TimeoutException.class)
                    .hasMessageFindingMatch(
                            "waits for (all seeds: b does not answer .*; c does not|the seeds a, b, c)");
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() ->
                        Quorate.builder(url("b")).startLimit(Duration.ofDays(1)).open())
                .withMessageContaining("only on mem: and file:");
    }

    @Test
    void stopsOnTheDirectoryOfAnotherInstance() throws Exception {
        seeds = List.of("a");
        start("a").get().close();
        Files.move(work.resolve("a"), work.resolve("d"));
        assertThatThrownBy(() -> instance("d").start())
                .hasMessageContaining("belongs to a (")
                .hasMessageContaining("not to d at " + url("d"));
    }

    @Test
    void admitsNoInstanceWithAnotherTokenOrWithoutACertificate() throws Exception {
        seeds = List.of("a");
        EmbeddedMember leader = start("a").get();
        enableAuth(leader.auth());
        List<Future<EmbeddedMember>> waiting = List.of(start("d", "initial-cluster-token=other"), start("e"));
        awaitLog("a refuses: it has another initial-cluster-token");
        awaitLog("a join needs a verified certificate");
        assertThat(waiting).noneMatch(Future::isDone);
        assertThat(names(leader, true)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"http", "grpc"})
    void admitsAnInstanceWithAVerifiedCertificate(String transport) throws Exception {
        TestAuthority authority = TestAuthority.create(work, "authority");
        TestCertificate peer =
                authority.issue("peer", CertificateSpec.named("peer").addresses("127.0.0.1"));
        common.putAll(Map.of(
                "peer-transport", transport,
                "peer-cert-file", peer.cert().toString(),
                "peer-key-file", peer.key().toString(),
                "peer-trusted-ca-file", authority.write("authority.pem").toString(),
                "peer-client-cert-auth", "true"));
        scheme = "https";
        seeds = List.of("a");
        enableAuth(start("a").get().auth());
        assertThat(names(start("d").get(), true)).containsExactly("d");
    }

    private static void enableAuth(Auth auth) {
        auth.userAdd(AuthUserAddRequest.withoutPassword("root")).join();
        auth.roleAdd("root").join();
        auth.userGrantRole("root", "root").join();
        auth.enable().join();
    }

    @ParameterizedTest
    @CsvSource({"http", "grpc"})
    void wipedSeedsWithoutTheAutopilotWaitBesideTheirCluster(String transport) throws Exception {
        common.put("peer-transport", transport);
        startAll(SEEDS).values().forEach(EmbeddedMember::close);
        Files.move(work.resolve("a"), work.resolve("lost a"));
        Files.move(work.resolve("b"), work.resolve("lost b"));

        keep(instance("c", OFF).launch());
        EmbeddedMember first = keep(instance("a", OFF).launch());

        assertThatThrownBy(() -> instance("b", OFF).start(Duration.ofSeconds(4)))
                .hasMessageContainingAll("c at " + url("c"), "another cluster");
        assertThat(first.ready()).isNotDone();
    }

    @Test
    void isTurnedOnAndOffByRollingRestartsAndLeavesADirectoryOfEtcd() throws Exception {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        Map<String, EmbeddedMember> members = startAll(SEEDS, OFF);
        restart(members, SEEDS, "autopilot=true");
        members.putAll(startAll(List.of("d", "e")));
        restart(members, List.of("a", "d", "b", "e", "c"), OFF);
        assertThat(members.values()).allSatisfy(member -> {
            confirm(() -> member.client().put("last", "write"));
            assertThat(names(member, false)).isEqualTo(SEEDS);
            assertThat(names(member, true)).containsExactly("d", "e");
        });

        Objects.requireNonNull(members.get("a")).close();
        try (ServerProcess real = ServerCommand.of(etcd, work.resolve("etcd"))
                .dataDir(work.resolve("a"))
                .member("a", url("a"))
                .flags("--max-learners=2")
                .start()) {
            String keys =
                    ClusterProcess.retryUntilSuccess(() -> real.etcdctl("get", "--prefix", "--keys-only", "after/"));
            assertThat(keys.lines().filter(line -> !line.isEmpty())).hasSize(8);
        }
    }

    private void restart(Map<String, EmbeddedMember> members, List<String> order, String setting) throws Exception {
        for (String name : order) {
            Objects.requireNonNull(members.get(name)).close();
            EmbeddedMember member = start(name, setting).get();
            members.put(name, member);
            confirm(() -> member.client().put("after/" + setting + "/" + name, ""));
        }
    }
}
