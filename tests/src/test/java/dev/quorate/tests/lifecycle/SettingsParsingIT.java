/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Settings have the same meaning as in real etcd. Both servers log their settings at the start and then exit, because
 * their name is missing from the initial cluster. Most cases share one {@link ServerJvm}.
 */
class SettingsParsingIT {
    private static final Pattern FIELD =
            Pattern.compile("\"([a-z0-9-]+)\":(\"(?:[^\"\\\\]|\\\\.)*\"|\\[[^\\]]*\\]|[^,}\\]]+)");
    private static final List<String> PROGRAM_FIELDS = List.of("ts", "caller", "max-cpu-available");

    /** By default, etcd admits every web page, and Quorate none. */
    private static final List<String> OTHER_DEFAULTS = List.of("cors", "host-whitelist");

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
                "--pre-vote=T",
                "--pre-vote=FALSE",
                "--pre-vote=tRUE",
                "--pre-vote=yes",
                "--heartbeat-interval=0x20",
                "--heartbeat-interval=1_0",
                "--heartbeat-interval=040",
                "--heartbeat-interval=08",
                "--heartbeat-interval=+100",
                "--heartbeat-interval=1e2",
                "--quota-backend-bytes=-0x10",
                "--quota-backend-bytes=9223372036854775808",
                "--max-learners=0b11",
                "--warning-unary-request-duration=1\u00b5s",
                "--compact-hash-check-time=.5s",
                "--compact-hash-check-time=-1s",
                "--compact-hash-check-time=3000000h",
                "--log-level=INFO",
                "--log-level=nonsense",
                "--v2-deprecation=gone",
                "--max-snapshots=10",
                "--snapshot-catchup-entries=1000",
                "--advertise-client-urls=HTTP://B_b:1,http://a:1,http://a:1",
                "--advertise-client-urls=http://:1",
                "--advertise-client-urls=http://a:1,",
                "--initial-advertise-peer-urls=http://[::1]:1",
                "--listen-peer-urls=http://app_etcd_1:2380",
                "--feature-gates=LeaseCheckpoint=1 --feature-gates=CompactHashCheck=true",
                "--feature-gates=LeaseCheckpointPersist=true",
                "--auto-compaction-retention=1.5h",
                "--auto-compaction-retention=100 --auto-compaction-mode=revision",
                "--force --name=x",
                "--force x",
                "ETCD_VERSION=v3.7.1",
            })
    void parsesFlagsLikeEtcd(String words) throws IOException, InterruptedException {
        assertSameFlags(words, jvm::run);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--name=\u00e4", "ETCD_PRE_VOTE=0"})
    void processParsesFlagsLikeEtcd(String words) throws IOException, InterruptedException {
        assertSameFlags(words, ServerRunner.processOf(TestPrograms.quorate()));
    }

    private static void assertSameFlags(String words, ServerRunner server) throws IOException, InterruptedException {
        List<String> given = List.of(words.split(" "));
        Map<String, String> variables = words.startsWith("ETCD_")
                ? Map.of(words.substring(0, words.indexOf('=')), words.substring(words.indexOf('=') + 1))
                : Map.of();
        List<String> flags = new ArrayList<>(variables.isEmpty() ? given : List.of());
        for (String[] setting : defaultSettings()) {
            if (given.stream().noneMatch(word -> word.startsWith("--" + setting[0] + "="))) {
                flags.add("--" + setting[0] + "=" + setting[1]);
            }
        }
        assertSameSettings(server, flags, Map.copyOf(variables));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pre-vote: no",
                "pre-vote: off",
                "pre-vote: \"yes\"",
                "pre-vote: 0",
                "heartbeat-interval: 040",
                "heartbeat-interval: 08",
                "heartbeat-interval: 1_0",
                "heartbeat-interval: +100",
                "heartbeat-interval: 1e1",
                "heartbeat-interval: 1.5",
                "heartbeat-interval: \"100\"",
                "heartbeat-interval:",
                "grpc-keepalive-timeout: 8.5e9",
                "grpc-keepalive-timeout: 5s",
                "name: a\nname: b",
                "NAME: a",
                "name: yes",
                "name: 2001-01-02",
                "name: 1:20",
                "name: \"\"",
                "x: &a {name: q}\nname: p\n<<: *a",
                "log-outputs: stderr",
                "log-outputs: [stderr]",
                "nonsense: 1",
                "client-transport-security: {allowed-cn: a}",
                "initial-cluster-state: maybe",
                "initial-cluster-state: \"\"",
                "v2-deprecation: nonsense",
                "auto-compaction-retention: 5",
                "listen-client-urls: nonsense",
                "advertise-client-urls: http://a_b:1",
                "- a",
                "a: b: c",
            })
    void parsesConfigFilesLikeEtcd(String lines) throws IOException, InterruptedException {
        assertSameConfigFile(lines, jvm::run);
    }

    @Test
    void processParsesConfigFileLikeEtcd() throws IOException, InterruptedException {
        assertSameConfigFile("name: 007", ServerRunner.processOf(TestPrograms.quorate()));
    }

    private void assertSameConfigFile(String lines, ServerRunner server) throws IOException, InterruptedException {
        StringBuilder text = new StringBuilder(lines).append('\n');
        for (String[] setting : defaultSettings()) {
            if (!lines.contains(setting[0] + ":")) {
                text.append(setting[0]).append(": \"").append(setting[1]).append("\"\n");
            }
        }
        Path file = Files.writeString(work.resolve("etcd.yml"), text);
        assertSameSettings(server, List.of("--config-file=" + file), Map.of());
    }

    private static List<String[]> defaultSettings() {
        return List.of(
                new String[] {"listen-client-urls", "unix://client"},
                new String[] {"advertise-client-urls", "unix://client"},
                new String[] {"listen-peer-urls", "unix://peer"},
                new String[] {"initial-cluster", "nobody=http://localhost:1"});
    }

    private static void assertSameSettings(ServerRunner server, List<String> flags, Map<String, String> variables)
            throws IOException, InterruptedException {
        ServerRunner etcd = ServerRunner.processOf(TestPrograms.etcdProgramOrSkip("etcd"));
        Map<String, String> realEtcd = startLine(etcd.run(flags, variables));
        Map<String, String> quorate = startLine(server.run(flags, variables));
        if (!quorate.isEmpty()) {
            realEtcd.keySet().retainAll(quorate.keySet());
            quorate.keySet().retainAll(realEtcd.keySet());
        }
        assertThat(quorate).isEqualTo(realEtcd);
    }

    /**
     * Returns the settings in the start line, without the fields that identify the program. Returns no fields if the
     * settings were rejected.
     */
    private static Map<String, String> startLine(Program ended) {
        assertThat(ended.exitCode()).as(ended.err()).isBetween(1, 2);
        Map<String, String> fields = new TreeMap<>();
        ended.err()
                .lines()
                .filter(line -> line.contains("\"msg\":\"starting an etcd server\""))
                .forEach(line -> {
                    Matcher field = FIELD.matcher(line);
                    while (field.find()) {
                        fields.put(field.group(1), field.group(2));
                    }
                });
        fields.keySet().removeAll(PROGRAM_FIELDS);
        fields.keySet().removeAll(OTHER_DEFAULTS);
        return fields;
    }
}
