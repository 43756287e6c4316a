/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Invalid settings are rejected with the same exit code and the same message as by real etcd. Most cases share one
 * {@link ServerJvm}.
 *
 * <p>{@code PORT1} and {@code PORT2} stand for free ports. Port 2380 is only advertised, as it is by default.
 */
class InvalidSettingsIT {
    private static final Pattern PORT = Pattern.compile("PORT\\d");
    private static final Pattern ERROR = Pattern.compile("\"error\":\"((?:[^\"\\\\]|\\\\.)*)\"");

    private static ServerJvm jvm;

    @TempDir
    Path work;

    @BeforeAll
    static void createJvm(@TempDir Path folder) {
        jvm = new ServerJvm(folder);
    }

    @AfterAll
    static void closeJvm() {
        jvm.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "stray",
                "--name",
                "--heartbeat-interval=abc",
                "--pre-vote=maybe",
                "--initial-cluster-state=maybe",
                "--grpc-keepalive-timeout=5",
                "--feature-gates=Nope=true",
                "--feature-gates=LeaseCheckpoint",
                "--listen-client-urls=nonsense",
                "--listen-client-urls=http://127.0.0.1",
                "--listen-client-urls=http://127.0.0.1:PORT1/x",
                "--listen-client-urls=http://example.com:PORT1 --advertise-client-urls=http://example.com:PORT1",
                "--listen-client-urls=http://127.0.0.1:PORT1",
                "--listen-peer-urls=http://example.com:PORT1",
                "--election-timeout=100",
                "--election-timeout=60000",
                "--heartbeat-interval=0",
                "--initial-cluster=default=http://localhost:PORT1",
                "--initial-cluster=default",
                "--initial-cluster=",
                "--initial-cluster=default=127.0.0.1:2380",
                "--initial-cluster=default=http://localhost",
                "--initial-cluster=default=http://localhost:2380/x",
                "--initial-cluster=default=http://localhost:2380,default=http://localhost:PORT2",
                "--initial-cluster=default=http://localhost:2380,b=http://localhost:2380",
                "--name=a --initial-cluster=b=http://localhost:PORT1,c=http://localhost:PORT2",
                "--name=a --initial-cluster=a=http://127.0.0.1:PORT1,b=http://127.0.0.1:PORT2"
                        + " --initial-advertise-peer-urls=http://127.0.0.1:PORT2",
                "--initial-advertise-peer-urls=http://localhost:PORT1",
                "--initial-advertise-peer-urls=http://localhost:PORT1,http://localhost:PORT2"
                        + " --initial-cluster=default=http://localhost:PORT1",
                "--initial-cluster-state=existing",
                "--initial-cluster-state=existing"
                        + " --initial-cluster=default=http://localhost:2380,b=http://127.0.0.1:PORT1",
                "--initial-cluster-state=existing --name=x --initial-cluster=a=http://localhost:PORT1",
                "--initial-cluster-state=existing"
                        + " --initial-cluster=default=http://localhost:PORT1,b=http://localhost:PORT1",
                "--max-learners=-1",
                "--listen-client-urls=https://127.0.0.1:PORT1 --advertise-client-urls=https://127.0.0.1:PORT1",
                "--listen-peer-urls=https://127.0.0.1:PORT1",
                "--listen-peer-urls=https://127.0.0.1:PORT1 --peer-cert-file=/nonexistent --peer-key-file=/nonexistent",
                "--listen-peer-urls=https://127.0.0.1:PORT1 --peer-cert-file=/nonexistent",
                "--discovery-token=x",
                "--discovery-fallback=proxy",
                "--auto-compaction-mode=nonsense",
                "--auto-compaction-retention=x",
                "--auto-compaction-retention=-1",
                "--log-format=nonsense",
                "--logger=capnslog",
                "--logger=nonsense",
                "--log-outputs=default,stderr",
                "--log-outputs=/nonexistent/log",
                "--enable-log-rotation",
                "--v2-deprecation=nonsense",
                "--config-file=/nonexistent.yaml",
                "--snapshot-count=18446744073709551616",
                "--max-concurrent-streams=4294967296",
                "--compact-hash-check-time=0",
                "--cors=nonsense",
                "--tls-min-version=x",
                "--tls-min-version=TLS1.3 --tls-max-version=TLS1.2",
                "--tls-min-version=TLS1.3 --cipher-suites=TLS_AES_128_GCM_SHA256",
                "--cipher-suites=TLS_NONE",
                "--auto-tls --listen-client-urls=https://127.0.0.1:PORT1 --advertise-client-urls=https://127.0.0.1:PORT1"
                        + " --cipher-suites=TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
                "--listen-metrics-urls=https://127.0.0.1:PORT1",
                "--listen-client-http-urls=http://example.com:PORT1",
                "--listen-client-urls=http://localhost:PORT1 --advertise-client-urls=http://localhost:PORT1"
                        + " --listen-client-http-urls=http://localhost:PORT1",
                "--name=",
                "--name=a,b",
                "ETCD_CONFIG_FILE=/nonexistent.yaml",
            })
    void rejectsWithSameMessageAsRealEtcd(String words) throws IOException, InterruptedException {
        assertSameRejection(words, jvm::run);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--nope", "ETCD_HEARTBEAT_INTERVAL=abc", "--initial-cluster=other=http://localhost:2380"})
    void processExitsWithSameMessageAsRealEtcd(String words) throws IOException, InterruptedException {
        assertSameRejection(words, ServerRunner.processOf(TestPrograms.quorate()));
    }

    private void assertSameRejection(String words, ServerRunner server) throws IOException, InterruptedException {
        ServerRunner etcd = ServerRunner.processOf(TestPrograms.etcdProgramOrSkip("etcd"));
        List<String> addresses = freeAddresses(words);
        String settings = withFreePorts(words);
        Program realEtcd = run(etcd, "real", addresses, settings);
        Program quorate = run(server, "quorate", addresses, settings);
        assertThat(problem(quorate)).isEqualTo(problem(realEtcd));
        assertThat(quorate.exitCode()).isEqualTo(realEtcd.exitCode());
        assertThat(Files.exists(work.resolve("quorate"))).isFalse();
    }

    private static String withFreePorts(String words) {
        Map<String, Integer> ports = new HashMap<>();
        return PORT.matcher(words)
                .replaceAll(port -> String.valueOf(ports.computeIfAbsent(port.group(), name -> Ports.next())));
    }

    /** Returns flags that replace the default ports. Real etcd listens before it checks some settings. */
    private static List<String> freeAddresses(String words) {
        List<String> flags = new ArrayList<>();
        if (!words.contains("--listen-peer-")) {
            flags.add("--listen-peer-urls=http://127.0.0.1:" + Ports.next());
        }
        if (!words.contains("--listen-client-urls")) {
            String url = "http://127.0.0.1:" + Ports.next();
            flags.addAll(List.of("--listen-client-urls=" + url, "--advertise-client-urls=" + url));
        }
        return flags;
    }

    private Program run(ServerRunner server, String dataDir, List<String> addresses, String words)
            throws IOException, InterruptedException {
        List<String> flags = new ArrayList<>(List.of("--data-dir=" + work.resolve(dataDir)));
        flags.addAll(addresses);
        if (words.startsWith("ETCD_")) {
            String[] parts = words.split("=", 2);
            return server.run(flags, Map.of(parts[0], parts[1]));
        }
        flags.addAll(List.of(words.split(" ")));
        return server.run(flags, Map.of());
    }

    /** Returns the error message: the first line of plain output, or the last {@code error} field of JSON log lines. */
    private static String problem(Program program) {
        if (!program.err().startsWith("{")) {
            return program.err().lines().findFirst().orElse("");
        }
        String last = "none";
        Matcher error = ERROR.matcher(program.err());
        while (error.find()) {
            last = error.group(1);
        }
        return last;
    }
}
