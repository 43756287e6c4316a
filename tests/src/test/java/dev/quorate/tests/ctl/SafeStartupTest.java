/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.server.embed.EmbeddedMember;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A forgotten or incomplete setting loses and exposes nothing. */
@Tag("slow")
@Timeout(240)
class SafeStartupTest extends EmbeddedNodes {
    private static Program ctl(Node node, String line) {
        return new InProcessCtl(node.url).run(line, "");
    }

    private static void succeeds(Node node, String line) {
        Conditions.retry(line, () -> ctl(node, line), result -> result.exitCode() == 0);
    }

    private static int members(Node node) {
        return node.member().cluster().memberList(true).join().members().size();
    }

    private static String get(String url, String path, String... headers) throws IOException {
        try (Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), URI.create(url).getPort())) {
            socket.setSoTimeout(60_000);
            String request = "GET " + path + " HTTP/1.0\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void noPortServesAForeignWebPage() throws IOException {
        String metrics = "http://127.0.0.1:" + FreePort.next();
        Node node = single("listen-metrics-urls=" + metrics, "advertise-client-urls=http://m1.example:2379");
        for (String url : List.of(node.url, node.peerUrl, metrics)) {
            String path = url.equals(metrics) ? "/livez" : "/version";
            assertThat(get(url, path, "Host: localhost"))
                    .startsWith("HTTP/1.0 200")
                    .doesNotContain("Access-Control");
            assertThat(get(url, path, "Host: localhost", "Origin: https://page.example"))
                    .startsWith("HTTP/1.0 403");
            assertThat(get(url, path, "Host: page.example", "Origin: http://page.example"))
                    .startsWith("HTTP/1.0 4");
        }
        assertThat(get(
                        node.url,
                        "/v3/watch",
                        "Host: localhost",
                        "Origin: https://page.example",
                        "Connection: Upgrade",
                        "Upgrade: websocket"))
                .startsWith("HTTP/1.0 403");
        assertThat(get(node.url, "/version", "Host: page.example")).startsWith("HTTP/1.0 421");
        assertThat(get(node.url, "/version", "Host: m1.example")).startsWith("HTTP/1.0 200");
        assertThat(get(metrics, "/livez", "Host: service")).startsWith("HTTP/1.0 200");
    }

    @Test
    void aForgottenForceFlagActsOnce() {
        String metrics = "http://127.0.0.1:" + FreePort.next();
        Node first = new Node("listen-metrics-urls=" + metrics);
        Node second = new Node();
        Node third = new Node();
        first.settings.put("force-new-cluster", "true");
        cluster(first, second, third); // there is nothing to remove yet
        first.stop();
        succeeds(second, "put key majority");

        first.launch().member();
        assertThat(ctl(first, "get key --print-value-only").out()).isEqualTo("majority\n");
        assertThat(members(first)).isEqualTo(3);
        assertThat(ctl(first, "doctor").out())
                .contains("skipped --force-new-cluster")
                .doesNotContain("lost for good");

        nodes.forEach(Node::stop);
        first.launch();
        Conditions.retry(
                "the advice",
                () -> new InProcessCtl(metrics).run("doctor", "").out(),
                out -> out.contains("start the other members. Only if they are lost for good"));
        first.stop();
        first.settings.remove("force-new-cluster");
        first.launch();
        Conditions.await("the startup without the flag", () -> Files.notExists(work.resolve("m1/member/forced")));
        first.stop();
        first.settings.put("force-new-cluster", "true");
        assertThat(members(first.launch())).isOne();

        succeeds(first, "member add m4 --learner --peer-urls http://127.0.0.1:" + FreePort.next());
        first.stop();
        assertThat(members(first.launch())).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        http  | client-cert-auth=true cert-file key-file trusted-ca-file                     | no URL in --listen-client-urls
        http  | cert-file key-file trusted-ca-file                                           | remove --trusted-ca-file
        http  | client-cert-auth=true                                                        | remove --client-cert-auth
        https | client-cert-auth=true cert-file key-file                                     | set --trusted-ca-file
        https | client-cert-auth=true auto-tls=true trusted-ca-file                          | --auto-tls verifies none
        http  | peer-client-cert-auth=true peer-cert-file peer-key-file peer-trusted-ca-file | no URL in --listen-peer-urls
        https | peer-client-cert-auth=true peer-cert-file peer-key-file                      | set --peer-trusted-ca-file
        https | peer-client-cert-auth=true peer-auto-tls=true                                | --peer-auto-tls verifies none
        https | peer-auto-tls=true peer-trusted-ca-file                                      | --peer-auto-tls verifies none
        http  | client-cert-auth=true cert-file key-file trusted-ca-file                     | remove --client-cert-auth and --trusted-ca-file
        https | client-cert-allowed-hostname cert-file key-file                              | remove --client-cert-allowed-hostname
        https | client-transport-security.allowed-cn auto-tls=true                           | remove client-transport-security.allowed-cn
        https | peer-cert-allowed-cn peer-cert-file peer-key-file                            | set --peer-trusted-ca-file
        http  | peer-cert-allowed-hostname peer-cert-file peer-key-file peer-trusted-ca-file | no URL in --listen-peer-urls
        """)
    void rejectsClientCertificatesThatKeepNobodyOut(String scheme, String flags, String advice) {
        TestAuthority authority = TestAuthority.create(work, "ca");
        TestCertificate own = authority.issue("own", CertificateSpec.named("own"));
        Node node = new Node();
        for (String flag : flags.split(" ")) {
            Path file = flag.endsWith("ca-file")
                    ? authority.write("ca.crt")
                    : flag.endsWith("key-file") ? own.key() : own.cert();
            node.settings.put(flag.replace("=true", ""), flag.endsWith("=true") ? "true" : file.toString());
        }
        node.settings.compute(
                flags.startsWith("peer") ? "listen-peer-urls" : "listen-client-urls",
                (_, url) -> String.valueOf(url).replace("http", scheme));

        assertThatThrownBy(() -> node.launch().member()).hasMessageContaining(advice);
    }

    @Test
    void theAdviceForAMemberWithSelfSignedPeerTlsWarnsOfIsolation() {
        String url = "https://127.0.0.1:" + FreePort.next();
        Node node = new Node("peer-auto-tls=true", "listen-peer-urls=" + url, "initial-advertise-peer-urls=" + url);
        node.settings.put("initial-cluster", node.name + "=" + url);
        node.launch().member();
        node.stop();
        node.settings.put("peer-client-cert-auth", "true");
        assertThatThrownBy(() -> node.launch().member())
                .hasMessageContainingAll("first remove --peer-client-cert-auth.", "is isolated")
                .hasMessageNotContaining("member update");
    }

    @Test
    void theAdviceForIneffectivePeerMtlsKeepsTheQuorum() {
        TestAuthority authority = TestAuthority.create(work, "ca");
        TestCertificate own =
                authority.issue("own", CertificateSpec.named("own").addresses("127.0.0.1"));
        String[] files = {
            "peer-cert-file=" + own.cert(),
            "peer-key-file=" + own.key(),
            "peer-trusted-ca-file=" + authority.write("ca.crt")
        };
        Node first = new Node(files);
        cluster(first, new Node(files), new Node(files));
        first.put("key", 1);

        first.stop();
        first.settings.put("peer-client-cert-auth", "true");
        assertThatThrownBy(() -> first.launch().member())
                .hasMessageContainingAll("first remove --peer-client-cert-auth.", "member update")
                .hasMessageNotContaining("use https");
        first.stop();
        first.settings.remove("peer-client-cert-auth");
        first.launch();

        for (Node node : nodes) {
            String url = node.peerUrl.replace("http", "https");
            String id = Long.toHexString(node.status().header().memberId());
            succeeds(node, "member update " + id + " --peer-urls=" + url);
            node.stop();
            node.settings.putAll(Map.of(
                    "listen-peer-urls", url, "initial-advertise-peer-urls", url, "peer-client-cert-auth", "true"));
            node.launch().member();
            succeeds(node, "put moved " + node.name);
        }
        assertThat(ctl(first, "get key --print-value-only").out()).isEqualTo("v\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "put key value --cacert=ca.crt",
                "put key value --cert=own.crt --key=own.key",
                "doctor --cacert=ca.crt",
                "make-mirror --endpoints=127.0.0.1:1 --dest-cacert=ca.crt http://127.0.0.1:1"
            })
    void theCliRejectsTlsFilesForAPlainEndpoint(String line) {
        Program run = new InProcessCtl("http://127.0.0.1:1").run(line, "");
        assertThat(run.exitCode()).isNotZero();
        assertThat(run.err()).contains("no effect on http://127.0.0.1:1");
    }

    @Test
    void seedsWaitOnAnEmptyLocationUntilOneOfThemFindsAState() throws IOException {
        Node former = single();
        former.put("key", 1);
        Path saved = work.resolve("saved.db");
        succeeds(former, "snapshot save " + saved);
        former.stop();
        nodes.clear();
        Files.move(work.resolve("m1"), work.resolve("lost"));

        String metrics = "http://127.0.0.1:" + FreePort.next();
        Node first = new Node("listen-metrics-urls=" + metrics, "listen-peer-urls=" + former.peerUrl);
        first.settings.put("initial-advertise-peer-urls", former.peerUrl);
        new Node();
        Node third = new Node();
        List<CompletableFuture<EmbeddedMember>> startups = new ArrayList<>();
        for (Node seed : nodes) {
            Path location = Files.createDirectory(work.resolve("backups-" + seed.name));
            seed.settings.putAll(Map.of(
                    "autopilot", "true", "initial-cluster", initialCluster(), "initial-snapshot", location.toString()));
            startups.add(CompletableFuture.supplyAsync(() -> seed.launch().member(), Thread::startVirtualThread));
        }
        Conditions.retry(
                "the reason for the wait",
                () -> new InProcessCtl(metrics).run("doctor", "").out(),
                out -> {
                    assertThat(startups).noneMatch(CompletableFuture::isDone);
                    return out.contains("finds no backup in");
                });

        Files.move(saved, work.resolve("backups-m1/backup-2026-05-01T06-00-00Z.db"));
        startups.forEach(CompletableFuture::join);
        Conditions.retry(
                "the key", () -> ctl(third, "get key --print-value-only").out(), "v\n"::equals);
    }

    @Test
    void aSeedStartsEmptyOnItsOwnEmptyBackupLocation() throws IOException {
        Path location = Files.createDirectory(work.resolve("backups"));
        Node node = single("autopilot=true", "backup-dir=" + location, "initial-snapshot=" + location + "/");
        assertThat(members(node)).isOne();
    }

    @Test
    void startsNoEmptyStoreBesideTheData() throws IOException {
        Node node = single("storage=h2");
        node.put("key", 1);
        node.stop();
        Path member = work.resolve("m1/member");
        assertThatThrownBy(() -> EmbeddedMember.on(member).start().close())
                .hasMessageContaining("Set data-dir to its parent");

        Path kept = Files.move(member, work.resolve("m1/member.v2"));
        assertThatThrownBy(() -> node.launch().member()).hasMessageContaining("rename it to");
        node.stop();
        Files.move(kept, member);
        assertThat(node.launch().member().client().get("key")).isPresent();
    }
}
