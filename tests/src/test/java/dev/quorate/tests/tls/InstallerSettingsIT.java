/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.security.authority.CertificateSpec;
import dev.quorate.security.authority.TestAuthority;
import dev.quorate.security.authority.TestCertificate;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** Starts the settings that installers write for etcd, and runs the probes of the pod that kubeadm creates. */
@EnabledOnOs(OS.LINUX)
@Tag("extended")
class InstallerSettingsIT {
    private static final String NODE = "127.0.0.2";
    private static final int TIMEOUT_MILLIS = 15_000;

    @TempDir
    Path work;

    private int clientPort;
    private int peerPort;
    private int metricsPort;
    private Map<?, ?> container;
    private TestCertificate apiServer;

    /** Creates the certificates of kubeadm, and reads the manifest with the ports and paths of the test. */
    @BeforeEach
    void prepare() throws IOException {
        Path pki = Files.createDirectories(work.resolve("pki"));
        TestAuthority authority = TestAuthority.create(pki, "etcd-ca");
        authority.write("ca.crt");
        for (String name : List.of("server", "peer")) {
            authority.issue(
                    name,
                    CertificateSpec.named("node1").names("localhost", "node1").addresses("127.0.0.1", "::1", NODE));
        }
        apiServer = authority.issue("apiserver-etcd-client", CertificateSpec.named("kube-apiserver-etcd-client"));
        clientPort = Ports.next();
        peerPort = Ports.next();
        metricsPort = Ports.next();
        Map<?, ?> pod = (Map<?, ?>) new Load(LoadSettings.builder().build()).loadFromString(read("kubeadm-etcd.yaml"));
        container = (Map<?, ?>) list(section(pod, "spec"), "containers").get(0);
    }

    private String read(String resource) throws IOException {
        try (InputStream text = Objects.requireNonNull(getClass().getResourceAsStream(resource))) {
            return new String(text.readAllBytes(), StandardCharsets.UTF_8)
                    .replace("/etc/kubernetes/pki/etcd", work.resolve("pki").toString())
                    .replace("/var/lib/etcd", work.resolve("data").toString())
                    .replace(":2379", ":" + clientPort)
                    .replace(":2380", ":" + peerPort)
                    .replace(":2381", ":" + metricsPort)
                    .replace("port: 2381", "port: " + metricsPort);
        }
    }

    private static Map<?, ?> section(Map<?, ?> parent, String key) {
        return (Map<?, ?>) Objects.requireNonNull(parent.get(key));
    }

    private static List<?> list(Map<?, ?> parent, String key) {
        return (List<?>) Objects.requireNonNull(parent.get(key));
    }

    private List<String> command(Path program) {
        List<String> command = new ArrayList<>();
        list(container, "command").forEach(word -> command.add(word.toString()));
        command.set(0, program.toString());
        return command;
    }

    /** Sends the request of a probe, as the kubelet does. */
    private int probe(String name) throws IOException {
        Map<?, ?> request = section(section(container, name), "httpGet");
        return get(request.get("host") + ":" + request.get("port") + request.get("path"));
    }

    private static int get(String address) throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection) URI.create("http://" + address).toURL().openConnection();
        connection.setConnectTimeout(TIMEOUT_MILLIS);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        return connection.getResponseCode();
    }

    @Test
    void servesTheProbesAndTheApiServer() throws IOException, InterruptedException {
        try (ServerProcess server =
                ServerProcess.launch(new ProcessBuilder(command(TestPrograms.quorate())), work, clientPort)) {
            for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
                assertThat(probe(probe)).as(probe).isEqualTo(200);
            }
            assertThat(get("127.0.0.1:" + metricsPort + "/metrics")).isEqualTo(200);
            for (String host : List.of("127.0.0.1", NODE)) {
                assertWrites("https://" + host);
            }
            server.stop();
        }
    }

    private void assertWrites(String host) throws IOException, InterruptedException {
        Program put = Program.run(List.of(
                TestPrograms.etcdProgramOrSkip("etcdctl").toString(),
                "--endpoints=" + host + ":" + clientPort,
                "--cacert=" + work.resolve("pki/ca.crt"),
                "--cert=" + apiServer.cert(),
                "--key=" + apiServer.key(),
                "put",
                "/registry/a",
                "b"));
        assertThat(put.out()).as(put.err()).isEqualTo("OK\n");
    }

    @ParameterizedTest
    @CsvSource({
        "https, kubespray.env,",
        "https, , pigsty.yaml",
        "https, , rke2.yaml",
        "http, bitnami.env,",
        "http, bitnami.env, bitnami.yaml"
    })
    void servesWithTheSettingsOfOtherInstallers(String scheme, @Nullable String variables, @Nullable String file)
            throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder(TestPrograms.quorate().toString()).directory(work.toFile());
        if (variables != null) {
            read(variables)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split("=", 2))
                    .forEach(variable -> command.environment().put(variable[0], variable[1]));
        }
        if (file != null) {
            command.command().add("--config-file=" + Files.writeString(work.resolve(file), read(file)));
        }
        try (ServerProcess server = ServerProcess.launch(command, work, clientPort)) {
            assertWrites(scheme + "://127.0.0.1");
            assertThat(work.resolve("data/member")).isDirectory();
            server.stop();
        }
    }

    /** Without a majority, the client ports are closed. The kubelet must not restart the member for that reason. */
    @Test
    void answersProbesBeforeTheClusterIsComplete() throws IOException, InterruptedException {
        assertThat(statusesWithoutMajority(TestPrograms.quorate(), "quorate"))
                .isEqualTo(statusesWithoutMajority(TestPrograms.etcdProgramOrSkip("etcd"), "etcd"))
                .contains("/livez 200");
    }

    private List<String> statusesWithoutMajority(Path program, String name) throws IOException, InterruptedException {
        Path home = Files.createDirectories(work.resolve(name));
        List<String> command = command(program);
        command.replaceAll(word -> word.startsWith("--initial-cluster=")
                ? word + ",node2=https://127.0.0.3:1,node3=https://127.0.0.4:1"
                : word.startsWith("--data-dir=") ? "--data-dir=" + home.resolve("data") : word);
        try (ServerProcess server = ServerProcess.spawn(new ProcessBuilder(command), home, clientPort)) {
            server.awaitLine("serving metrics");
            List<String> statuses = new ArrayList<>();
            for (String path : List.of("/livez", "/readyz", "/health", "/metrics", "/version", "/debug/vars")) {
                statuses.add(path + " " + get("127.0.0.1:" + metricsPort + path));
            }
            return statuses;
        }
    }
}
