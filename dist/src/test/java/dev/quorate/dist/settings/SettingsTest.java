/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.security.CertificateRules;
import dev.quorate.api.security.TlsSettings;
import dev.quorate.api.transport.CallTracer;
import dev.quorate.server.config.Declarations;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.Setting;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsTest {
    private final Declarations flags = Settings.declared();

    static Settings of(Map<String, String> line, Map<String, String> environment) {
        return new Settings(Settings.declared(), line, environment);
    }

    @Test
    void hasEveryFlagKeyAndDefaultOfEtcd() throws IOException {
        MemberConfig defaults = of(Map.of(), Map.of()).member().config();
        assertThat(EtcdSetting.all()).hasSizeGreaterThan(120).allSatisfy(etcd -> {
            Setting<?> ours = flags.get(etcd.flag().equals("-") ? etcd.key() : etcd.flag());
            assertThat(ours.isKeyOnly()).isEqualTo(etcd.flag().equals("-"));
            assertThat(ours.key()).isEqualTo(etcd.key().equals("-") ? "" : etcd.key());
            if (!ours.isKeyOnly() && !ours.name().equals("listen-client-urls")) { // which needs a second flag
                Settings settings =
                        of(CommandLine.ofServer(flags, List.of("--" + etcd.flag() + "=" + etcd.fallback())), Map.of());
                if (!List.of("cors", "host-whitelist").contains(ours.name())) { // etcd's default admits every web page
                    assertThat(meaning(settings.member().config()))
                            .as(ours.name())
                            .isEqualTo(meaning(defaults));
                }
                assertThat(settings.process()).isEqualTo(of(Map.of(), Map.of()).process());
            }
        });
    }

    /** Returns the values in effect, whether they are set or not. */
    private static List<Object> meaning(MemberConfig config) {
        List<Object> values = new ArrayList<>(List.of(config.commits(), config.retention()));
        Flags.declared().all().stream()
                .filter(flag -> !flag.name().matches("backend-.*|auto-compaction-retention"))
                .forEach(flag -> values.add(config.get(flag)));
        return values;
    }

    @Test
    void readsVariables() {
        assertThat(of(Map.of(), Map.of("ETCD_NAME", "a", "QUORATE_STORAGE", "h2"))
                        .get("name"))
                .isEqualTo("a");
    }

    @Test
    void refusesAFlagAndItsVariableTogether() {
        assertThatThrownBy(() -> of(Map.of("name", "b"), Map.of("ETCD_NAME", "a")))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContaining("shadowed by corresponding command-line flag");
    }

    @Test
    void warnsOfUnknownVariablesWithoutTheirValues() {
        assertThat(of(Map.of(), Map.of("ETCD_ROOT_PASSWORD", "secret")).warnings())
                .containsExactly("unrecognized environment variable ETCD_ROOT_PASSWORD");
    }

    @Test
    void namesTheSuccessorOfAnExperimentalVariableOrKey(@TempDir Path folder) throws IOException {
        assertThat(of(Map.of(), Map.of("ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME", "2s"))
                        .warnings())
                .singleElement()
                .asString()
                .endsWith("; use --corrupt-check-time");
        assertThat(ofFile(folder, "experimental-stop-grpc-service-on-defrag: true")
                        .warnings())
                .singleElement()
                .asString()
                .endsWith("; add StopGRPCServiceOnDefrag=true to the key feature-gates");
    }

    @ParameterizedTest
    @CsvSource({
        "ETCD_LOG_LEVEL, debug",
        "ETCD_SNAPSHOT_COUNT, 5000",
        "ETCD_SNAPSHOT_COUNT, ''",
        "ETCD_PRE_VOTE, false",
        "ETCD_BACKUP_INTERVAL, 3h",
        "ETCD_AUTO_COMPACTION_RETENTION, 1h",
        "ETCD_INITIAL_CLUSTER_STATE, existing",
        "ETCD_LISTEN_PEER_URLS, http://127.0.0.1:1",
        "ETCD_INITIAL_CLUSTER, default=http://localhost:2380",
        "QUORATE_STORAGE, h2"
    })
    void dropsACarriageReturnAfterAValueWithASyntax(String variable, String value) {
        Settings plain = of(Map.of(), Map.of(variable, value));
        Settings windows = of(Map.of(), Map.of(variable, value + "\r"));

        assertThat(windows.process()).isEqualTo(plain.process());
        assertThat(windows.member()).isEqualTo(plain.member());
        assertThat(windows.warnings()).isEqualTo(plain.warnings());
    }

    @ParameterizedTest
    @CsvSource({"ETCD_NAME, name", "ETCD_DATA_DIR, data-dir", "ETCD_DISCOVERY_PASSWORD, discovery-password"})
    void keepsACarriageReturnAfterFreeTextAndWarns(String variable, String flag) {
        Settings settings = of(Map.of(), Map.of(variable, "tulip\r"));

        assertThat(settings.get(flag)).isEqualTo("tulip\r");
        assertThat(settings.warnings())
                .singleElement()
                .asString()
                .contains(variable, "carriage return")
                .doesNotContain("tulip");
    }

    @Test
    void runsInMemoryAndWithoutPeersOnADatabase(@TempDir Path folder) throws IOException {
        String url = "postgres://app:secret@db/app";
        var read = of(Map.of("database-url", url), Map.of()).member();
        assertThat(read.config().get(Flags.STORAGE)).isEqualTo("memory");
        assertThat(read.config().get(Flags.LISTEN_PEER_URLS)).isEmpty();
        assertThat(read.toString()).doesNotContain("secret");
        assertThat(ofFile(folder, "database-url: " + url).member()).isEqualTo(read);
        assertThat(of(Map.of(), Map.of("QUORATE_DATABASE_URL", url, "QUORATE_DEFAULT_AUTO_COMPACTION_RETENTION", "1h"))
                        .member())
                .isEqualTo(read);
        assertThatThrownBy(
                        of(Map.of("database-url", url, "wal-dir", "wal", "initial-cluster-state", "existing"), Map.of())
                                ::member)
                .hasMessageContainingAll("do not apply", "--wal-dir", "--initial-cluster-state");
    }

    static void assertWarns(Settings settings, String... parts) {
        settings.member();
        assertThat(settings.warnings())
                .singleElement()
                .asString()
                .contains(parts)
                .doesNotContain("secret");
    }

    @ParameterizedTest
    @ValueSource(strings = {"QUORATE_DATABASE_URL", "ETCD_DATABASE_URL", "database-url"})
    void rejectsADatabaseUrlBesideAFileUnderBothNames(String name, @TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("c.yaml"), "data-dir: " + folder);
        Map<String, String> line = new HashMap<>(Map.of("config-file", file.toString()));
        Map<String, String> environment = new HashMap<>();
        (name.contains("-") ? line : environment).put(name, "postgres://app:secret@db/app");
        Runnable check = () -> assertThatThrownBy(of(line, environment)::member)
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContainingAll(name, "(key database-url)")
                .hasMessageNotContaining("secret");
        check.run();
        asEtcd(check);
    }

    static void asEtcd(Runnable test) {
        System.setProperty("quorate.program", "etcd");
        try {
            test.run();
        } finally {
            System.clearProperty("quorate.program");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "QUORATE_DATABASE_URL, '', empty",
        "ETCD_DATABASE_SCHEMA, '', empty",
        "QUORATE_DATABASE_URI, secret, unrecognized",
        "ETCD_DATABASE_URI, secret, unrecognized",
        "quorate_database_url, secret, unrecognized"
    })
    void namesTheLogIfADatabaseVariableIsIgnored(String name, String value, String reason, @TempDir Path folder)
            throws IOException {
        Files.createDirectory(folder.resolve("member"));
        String file = Files.writeString(folder.resolve("c.yaml"), "data-dir: " + folder)
                .toString();
        for (String end : List.of("", "\r")) {
            Map<String, String> environment = Map.of(name, value + end);
            assertWarns(of(Map.of("data-dir", folder.toString()), environment), name, reason, "the log is in Raft");
            assertWarns(of(Map.of("config-file", file), environment), name, reason, "the log is in Raft");
        }
    }

    @Test
    void rejectsSettingsBesideAFileUnlessItHasTheirValues(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("c.yaml"), "data-dir: " + folder);
        Files.createDirectory(folder.resolve("member"));
        Map<String, String> line = Map.of("config-file", file.toString(), "name", "a");
        Map<String, String> environment = Map.of(
                "ETCD_MAX_TXN_OPS", "5",
                "ETCD_DATA_DIR", "",
                "ETCD_PORT", "tcp://10.0.0.1:2379",
                "ETCD_VERSION", "3.7.5",
                "QUORATE_DEFAULT_AUTO_COMPACTION_RETENTION", "1h");
        assertThatThrownBy(of(line, environment)::member)
                .hasMessageContainingAll(
                        ": --name (key name), ETCD_MAX_TXN_OPS (key max-txn-ops).", "data is in " + folder);
        asEtcd(() -> {
            Settings settings = of(line, environment);
            assertThat(settings.member().config().name()).isEqualTo("default");
            assertThat(settings.warnings()).hasSize(2).allMatch(text -> text.contains("is ignored"));
        });

        Files.writeString(file, "name: a\nmax-txn-ops: 5");
        assertThat(of(line, environment).member().config().name()).isEqualTo("a");
    }

    @Test
    void rejectsTheDataDirOfTheUnitBesideAFileOnlyIfItHasAnUnusedMember(@TempDir Path unit) throws IOException {
        Path file = Files.writeString(unit.resolve("c.yaml"), "data-dir: " + unit.resolve("other"));
        Map<String, String> line = Map.of("config-file", file.toString());
        Map<String, String> environment = Map.of("ETCD_DATA_DIR", unit.toString());
        ThrowingCallable start = () -> new Settings(flags, line, environment, unit.toString()).member();
        assertThatCode(start).doesNotThrowAnyException();
        assertThatThrownBy(of(line, environment)::member).hasMessageContaining("ETCD_DATA_DIR");

        Files.createDirectory(unit.resolve("member"));
        assertThatThrownBy(start).hasMessageContaining("ETCD_DATA_DIR (key data-dir)");
        Files.writeString(file, "data-dir: " + unit + "/");
        assertThatCode(start).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        client-cert-auth: true                      | use client-transport-security.client-cert-auth
        peer-trusted-ca-file: a                     | use peer-transport-security.trusted-ca-file
        allowed-cn: [a]                             | use client-transport-security.allowed-cn
        client-crl-file: a                          | the keys are
        client-security: {client-cert-auth: true}   | use client-transport-security.client-cert-auth
        """)
    void rejectsASecurityKeyOutsideItsSection(String text, String advice, @TempDir Path folder) {
        assertThatThrownBy(() -> ofFile(folder, text))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContaining(advice);
    }

    /** The name is a path here, so that the default directory lies in the temporary one. */
    @Test
    void startsNoNewLoneMemberBesideAStoppedOne(@TempDir Path folder) {
        String name = folder.resolve("new").toString();
        ThrowingCallable start = () -> of(Map.of("name", name), Map.of()).member();
        try (EmbeddedMember _ =
                EmbeddedMember.on(folder.resolve("old.etcd")).storage("h2").start()) {
            assertThatCode(start).doesNotThrowAnyException();
        }
        assertThatThrownBy(start)
                .hasMessageContainingAll("--data-dir=" + folder.resolve("old.etcd"), "--data-dir=" + name);

        asEtcd(() -> assertThatCode(start).doesNotThrowAnyException());
        for (Map<String, String> other : List.of(
                Map.of("ETCD_DATA_DIR", name + ".etcd"),
                Map.of("ETCD_STORAGE", "memory"),
                Map.of("ETCD_INITIAL_CLUSTER", name + "=http://localhost:2380,b=http://localhost:2480"))) {
            assertThatCode(of(Map.of("name", name), other)::member).doesNotThrowAnyException();
        }
    }

    @Test
    void namesTheLogIfTheDatabaseUrlInAFileHasNoValue(@TempDir Path folder) throws IOException {
        String text = "data-dir: " + folder + "\ndatabase-url:\n";
        assertThatThrownBy(ofFile(folder, text)::member).hasMessageContainingAll("line 2", "empty", "a new store");
        Files.createDirectory(folder.resolve("member"));
        assertWarns(ofFile(folder, text), "line 2", "empty", "the log is in Raft");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        ETCD_LOG_LEVEL                 | info                 | name: a                            | true
        ETCD_AUTO_TLS                  | false                | name: a                            | true
        ETCD_PRE_VOTE                  | True                 | pre-vote: true                     | true
        ETCD_DATA_DIR                  | ./data/              | data-dir: data                     | true
        ETCD_DATA_DIR                  | a.etcd               | name: a                            | true
        ETCD_GRPC_KEEPALIVE_TIMEOUT    | 5s                   | grpc-keepalive-timeout: 5000000000 | true
        ETCD_AUTO_COMPACTION_RETENTION | 1                    | auto-compaction-retention: 1h      | true
        ETCD_FEATURE_GATES             | LeaseCheckpoint=false | name: a                           | true
        ETCD_FEATURE_GATES             | LeaseCheckpoint=true | name: a                            | false
        ETCD_LOG_LEVEL                 | info                 | log-level: debug                   | false
        ETCD_PRE_VOTE                  | maybe                | name: a                            | false
        ETCD_DATA_DIR                  | default.etcd         | name: a                            | false
        ETCD_MAX_LEARNERS              | 1                    | autopilot: true                    | false
        ETCD_AUTO_COMPACTION_RETENTION | 0                    | autopilot: true                    | false
        """)
    void acceptsAVariableBesideAFileIfItChangesNothing(
            String variable, String value, String text, boolean accepted, @TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("c.yaml"), text);
        Settings settings = of(Map.of("config-file", file.toString()), Map.of(variable, value));
        if (accepted) {
            assertThatCode(settings::member).doesNotThrowAnyException();
        } else {
            assertThatThrownBy(settings::member).hasMessageContainingAll("would be ignored", variable);
        }
    }

    @Test
    void readsAllDatabaseVariablesWithACarriageReturn() {
        Map<String, String> environment = new HashMap<>();
        flags.all().stream()
                .filter(flag -> flag.name().startsWith("database-"))
                .forEach(flag -> environment.put(
                        flag.variables().get(1), flag.defaultText().isEmpty() ? "text" : flag.defaultText()));
        var clean = of(Map.of(), environment).member();
        environment.replaceAll((variable, value) -> value + "\r");
        Settings windows = of(Map.of(), environment);

        assertThat(windows.member()).isEqualTo(clean);
        assertThat(windows.get("database-password-file")).isEqualTo("text");
        assertThat(windows.warnings()).isEmpty();
    }

    /** Many container images set it. */
    @Test
    void ignoresTheVariableOfTheVersion() {
        assertThat(of(Map.of(), Map.of("ETCD_VERSION", "v3.7.1")).get("version"))
                .isEqualTo("false");
    }

    static Settings ofFile(Path folder, String text) throws IOException {
        Path file = Files.writeString(folder.resolve("c.yaml"), text);
        return of(Map.of("config-file", file.toString()), Map.of());
    }

    @ParameterizedTest
    @ValueSource(strings = {"backup-interval", "backup-log-interval", "autopilot-remove-after"})
    void takesOwnDurationsWithAUnitAndRejectsABareNumberBelowASecond(String key, @TempDir Path folder)
            throws IOException {
        for (String number : List.of("1", "600", "21600000", "2.16e7", "999999999", "-5", "0.5", "'600'")) {
            assertThatThrownBy(() -> ofFile(folder, key + ": " + number))
                    .isInstanceOf(InvalidSettingException.class)
                    .hasMessageContainingAll(key, "line 1", "with a unit", "nanoseconds")
                    .hasMessageNotContaining("remove the quotes");
        }
        assertThat(ofFile(folder, key + ": 6h").get(key)).isEqualTo("6h");
        assertThat(ofFile(folder, key + ": '200ms'").get(key)).isEqualTo("200ms");
        assertThat(ofFile(folder, key + ": 0").get(key)).isEqualTo("0ns");
        assertThat(ofFile(folder, key + ": 1000000000").get(key)).isEqualTo("1000000000ns");
        assertThatThrownBy(() -> ofFile(folder, key + ": 1d")).hasMessageContainingAll(key, "1d", "such as");
    }

    @Test
    void keepsEtcdsDurationsBelowASecond(@TempDir Path folder) throws IOException {
        assertThat(ofFile(folder, "backend-batch-interval: 10000000").get("backend-batch-interval"))
                .isEqualTo("10000000ns");
    }

    @Test
    void theDefaultRetentionOfAPackageYieldsToEveryExplicitSetting(@TempDir Path folder) throws IOException {
        String name = "auto-compaction-retention";
        String variable = "QUORATE_DEFAULT_AUTO_COMPACTION_RETENTION";
        Map<String, String> installed = Map.of(variable, "1h");
        assertThat(of(Map.of(), installed).member())
                .isEqualTo(of(Map.of(name, "1h"), Map.of()).member());
        assertThat(of(Map.of("auto-compaction-mode", "periodic"), installed).get(name))
                .isEqualTo("1h");

        String file = Files.writeString(folder.resolve("c.yaml"), "").toString();
        for (Map<String, String> line :
                List.of(Map.of(name, "0"), Map.of("auto-compaction-mode", "revision"), Map.of("config-file", file))) {
            assertThat(of(line, installed).get(name)).isEqualTo("0");
        }
        for (String value : List.of("72h", "0", "")) {
            assertThat(of(Map.of(), Map.of(variable, "1h", "ETCD_AUTO_COMPACTION_RETENTION", value))
                            .get(name))
                    .isEqualTo(value.isEmpty() ? "0" : value);
        }
    }

    /** Expected results were observed with etcd 3.7.1 and the same files. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        pre-vote: no                       | pre-vote               | false
        pre-vote: On                       | pre-vote               | true
        heartbeat-interval: 0x20           | heartbeat-interval     | 32
        heartbeat-interval: 040            | heartbeat-interval     | 32
        heartbeat-interval: 08             | heartbeat-interval     | 8
        heartbeat-interval: 5_0            | heartbeat-interval     | 50
        heartbeat-interval: +50            | heartbeat-interval     | 50
        heartbeat-interval: 1e1            | heartbeat-interval     | 10
        heartbeat-interval: ~              | heartbeat-interval     | 100
        grpc-keepalive-timeout: 8.5e9      | grpc-keepalive-timeout | 8500000000ns
        {name: a, name: b}                 | name                   | b
        NAME: a                            | name                   | a
        name: 2001-01-02                   | name                   | 2001-01-02
        {x: &a {name: q}, name: p, <<: *a} | name                   | q
        log-outputs: [stdout, stderr]      | log-outputs            | stdout,stderr
        nonsense: {a: b}                   | name                   | default
        """)
    void readsFilesLikeEtcd(String text, String name, String value, @TempDir Path folder) throws IOException {
        assertThat(ofFile(folder, text).get(name)).isEqualTo(value);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pre-vote: \"yes\"",
                "heartbeat-interval: 1.5",
                "heartbeat-interval: \"100\"",
                "heartbeat-interval: -1",
                "grpc-keepalive-timeout: 5s",
                "name: 007",
                "name: yes",
                "log-outputs: stderr",
                "initial-cluster-state: maybe",
                "listen-client-urls: nonsense",
                "- a",
                "text",
            })
    void refusesValuesOfAnotherType(String text, @TempDir Path folder) {
        assertThatThrownBy(() -> ofFile(folder, text)).isInstanceOf(InvalidSettingException.class);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Client-Transport-Security: {crl-file: x}",
                "client-transport-security: {crl-file: x}",
                "peer-transport-security: {trusted-ca: x}",
                "PeerTLSInfo: {CRLFile: x}",
            })
    void refusesKeysOfSecuritySectionsThatHaveNoEffect(String text, @TempDir Path folder) {
        assertThatThrownBy(() -> ofFile(folder, text).member())
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageMatching("(?i).*(tlsinfo|transport-security).*");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        peer   | peer-client-cert-auth: false                        | ; use peer-transport-security.client-cert-auth
        peer   | peer-client-cert-auth: true, client-cert-auth: true | ; use peer-transport-security.client-cert-auth
        peer   | peer-client-cert-auth: true, trusted-ca-file: a     | ; use peer-transport-security.client-cert-auth
        peer   | peer-auto-tls: true, cert-file: a                   | ; use peer-transport-security.auto-tls
        client | CA-File: a, trusted-ca-file: b                      | ; use client-transport-security.trusted-ca-file
        client | crl-file: ""                                        | (line 1) is ignored
        client | names: []                                           | (line 1) is ignored
        """)
    void warnsOfHarmlessKeysOfSecuritySections(String side, String keys, String end, @TempDir Path folder)
            throws IOException {
        assertThat(ofFile(folder, side + "-transport-security: {" + keys + "}").warnings())
                .singleElement()
                .asString()
                .contains("is ignored")
                .endsWith(end);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        peer   | peer-client-cert-auth: true                          | use peer-transport-security.client-cert-auth
        peer   | peer-client-cert-auth: true, client-cert-auth: false | use peer-transport-security.client-cert-auth
        peer   | peer-key-file: a, cert-file: b                       | use peer-transport-security.key-file
        client | ca-file: a, trusted-ca-file: ""                      | use client-transport-security.trusted-ca-file
        client | trusted-ca: a, trusted-ca-file: b                    | trusted-ca-file, in the section client-
        """)
    void namesTheRightKeyOfASecuritySection(String side, String keys, String advice, @TempDir Path folder) {
        assertThatThrownBy(() -> ofFile(folder, side + "-transport-security: {" + keys + "}"))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContaining(advice);
    }

    @Test
    void rejectsAMisplacedDemandForCertificatesIfThePeerUrlsLackTls(@TempDir Path folder) {
        assertThatThrownBy(() -> ofFile(folder, """
                        listen-peer-urls: http://127.0.0.1:2380
                        peer-transport-security: {peer-client-cert-auth: true, trusted-ca-file: a}
                        """))
                .hasMessageContaining("use peer-transport-security.client-cert-auth");
    }

    @Test
    void warnsOfDeprecatedSettingsLikeEtcd() {
        Settings settings = of(Map.of("max-snapshots", "5", "v2-deprecation", "gone"), Map.of());
        settings.member();
        assertThat(settings.warnings())
                .containsExactly(
                        "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.",
                        "--v2-deprecation is deprecated and scheduled for removal in v3.8."
                                + " The default value is enforced, ignoring user input.");
    }

    @Test
    void ignoresFlagsAndVariablesIfThereIsAConfigFile(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(
                folder.resolve("c.yaml"), "name: filed\nstorage: memory\ngrpc-keepalive-min-time: 7000000000\n");
        Settings settings = of(Map.of("config-file", file.toString(), "name", "flagged"), Map.of("ETCD_STORAGE", "h2"));
        assertThat(settings.get("name")).isEqualTo("filed");
        assertThat(settings.get("storage")).isEqualTo("memory");
        assertThat(settings.get("grpc-keepalive-min-time")).isEqualTo("7000000000ns");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void readsFilesAsWindowsSavesThem(Charset encoding, @TempDir Path folder) throws IOException {
        Path file = Files.write(folder.resolve("c"), "\ufeffname: café\r\npre-vote: no".getBytes(encoding));
        Settings settings = of(Map.of("config-file", file.toString()), Map.of());
        assertThat(List.of(settings.get("name"), settings.get("pre-vote"))).containsExactly("café", "false");
        assertThat(settings.warnings()).isEmpty();
    }

    @Test
    void namesLineAndCauseOfAFaultInAFile(@TempDir Path folder) throws IOException {
        Path file = Files.write(folder.resolve("c"), "name: a\n# café\n\n\n".getBytes(Charset.forName("windows-1252")));
        assertThatThrownBy(() -> of(Map.of("config-file", file.toString()), Map.of()))
                .hasMessageEndingWith("it is not valid UTF-8; save the text as UTF-8");
        Files.write(file, "name: a".getBytes(Charset.forName("UTF-16LE")));
        assertThatThrownBy(() -> of(Map.of("config-file", file.toString()), Map.of()))
                .hasMessageEndingWith("it has a zero byte; save the text as UTF-8");
        assertThatThrownBy(() -> ofFile(folder, "name: a\nquota-backend-bytes: \"4294967296\""))
                .hasMessageEndingWith(
                        "(line 2) must be an integer, but is the string \"4294967296\"; remove the quotes");
        assertThatThrownBy(() -> ofFile(folder, "name:\u00a0a\ncors: b")).hasMessageContaining("no-break spaces");
        assertThatThrownBy(() -> ofFile(folder, "name: a\ncors: &a [*a]"))
                .hasMessageEndingWith("line 2: an anchor contains itself");
    }

    @Test
    void warnsOfPartsOfAFileThatEtcdIgnores(@TempDir Path folder) throws IOException {
        assertThat(ofFile(folder, "name: a\ndata_dir: d\nname: b\n---\nname: c\n")
                        .warnings())
                .containsExactly(
                        "name is set twice in the configuration file (lines 1 and 3); only one of the values is used",
                        "the configuration file has several YAML documents; only the first is read",
                        "unknown key data_dir in the configuration file (line 2) is ignored");
        assertThat(ofFile(folder, "").warnings()).singleElement().asString().contains("has no settings");
        assertThat(ofFile(folder, "---\nname: a\n---\n").warnings()).isEmpty();
    }

    @Test
    void reportsAMissingFile() {
        assertThatThrownBy(() -> of(Map.of("config-file", "/nonexistent.yaml"), Map.of()))
                .hasMessage("open /nonexistent.yaml: no such file or directory");
    }

    @Test
    void refusesTwoSourcesOfTheInitialMembers() {
        Map<String, String> dns = Map.of("discovery-srv", "example.com");
        assertThatCode(() -> of(dns, Map.of()).member()).doesNotThrowAnyException();
        assertThatThrownBy(() ->
                        of(dns, Map.of("ETCD_INITIAL_CLUSTER", "a=http://b:1")).member())
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageStartingWith("multiple discovery or bootstrap flags are set.");
    }

    @Test
    void requiresAdvertiseUrlsForCustomListenUrls() {
        assertThatThrownBy(() -> of(Map.of("listen-client-urls", "http://127.0.0.1:1"), Map.of())
                        .member())
                .hasMessage("--advertise-client-urls is required when --listen-client-urls is set explicitly");
        assertThatCode(() -> of(
                                Map.of(
                                        "listen-client-urls", "http://127.0.0.1:1",
                                        "advertise-client-urls", "http://127.0.0.1:1"),
                                Map.of())
                        .member())
                .doesNotThrowAnyException();
    }

    @Test
    void derivesTheInitialClusterFromTheName() {
        assertThat(of(Map.of("name", "a", "initial-advertise-peer-urls", "http://h:1,http://h:2"), Map.of())
                        .member()
                        .config()
                        .get(Flags.INITIAL_CLUSTER)
                        .orElseThrow())
                .hasToString("a=http://h:1,a=http://h:2");
        assertThat(of(Map.of("initial-advertise-peer-urls", "http://h:1"), Map.of())
                        .member()
                        .config()
                        .get(Flags.INITIAL_CLUSTER)
                        .orElseThrow())
                .hasToString("default=http://localhost:2380");
    }

    @Test
    void allowsTheMemoryEngineOnlyForASingleMember() {
        assertThatThrownBy(() -> of(
                                Map.of(
                                        "storage", "memory",
                                        "initial-cluster", "default=http://h:1,b=http://h:2"),
                                Map.of())
                        .member())
                .hasMessageContaining("--storage=memory keeps nothing")
                .hasMessageContaining("--initial-cluster");
        assertThatThrownBy(() -> of(Map.of("storage", "memory", "initial-cluster-state", "existing"), Map.of())
                        .member())
                .hasMessageContaining("--initial-cluster-state=existing");
    }

    @Test
    void readsRulesForCertificates(@TempDir Path folder) throws IOException {
        MemberConfig fromFlags = of(
                        Map.of(
                                "client-crl-file",
                                "a",
                                "peer-crl-file",
                                "b",
                                "client-cert-allowed-hostname",
                                "c,d",
                                "peer-cert-allowed-cn",
                                "e",
                                "peer-skip-client-san-verification",
                                "true",
                                "tls-min-version",
                                "TLS1.3"),
                        Map.of())
                .member()
                .config();
        TlsSettings clients = fromFlags.tls(Flags.CLIENT_TLS);
        TlsSettings peers = fromFlags.tls(Flags.PEER_TLS);
        assertThat(clients.files().crlFile()).isEqualTo("a");
        assertThat(clients.rules()).isEqualTo(new CertificateRules(false, List.of(), List.of("c", "d"), true));
        assertThat(peers.files().crlFile()).isEqualTo("b");
        assertThat(peers.rules()).isEqualTo(new CertificateRules(false, List.of("e"), List.of(), false));
        assertThat(peers.protocols().versions()).containsExactly("TLSv1.3");

        MemberConfig fromFile = ofFile(
                        folder,
                        "client-transport-security: {allowed-cn: [good, better], skip-client-san-verification: true}")
                .member()
                .config();
        assertThat(fromFile.tls(Flags.CLIENT_TLS).rules())
                .isEqualTo(new CertificateRules(false, List.of("good", "better"), List.of(), false));
    }

    @Test
    void configuresClientAndPeerTls() {
        Settings settings = of(Map.of("cert-file", "a", "key-file", "b", "peer-auto-tls", "true"), Map.of());
        settings.member();
        assertThat(settings.member().config().tls(Flags.CLIENT_TLS).files().certFile())
                .isEqualTo("a");
        assertThat(settings.member().config().get(Flags.CLIENT_TLS.autoTls)).isFalse();
        assertThat(settings.member().config().get(Flags.PEER_TLS.autoTls)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "otel_collector:1,otel_collector",
        "[::1]:1,::1",
        ":1,localhost",
        "dns:///otel:1,otel",
        "dns:otel:1,otel",
        "passthrough:///otel:1,otel",
        "http://otel:1/,otel"
    })
    void configuresTracing(String address, String host) {
        Settings settings = of(
                Map.of("enable-distributed-tracing", "true", "distributed-tracing-sampling-rate", "1000000"),
                Map.of("ETCD_DISTRIBUTED_TRACING_ADDRESS", address + "\r"));
        assertThat(settings.process().tracing())
                .isEqualTo(new CallTracer.Settings(InetSocketAddress.createUnresolved(host, 1), "etcd", "", 1_000_000));
        assertThat(settings.warnings()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "address,''",
        "address,collector",
        "address,https://collector:4317",
        "address,collector:0",
        "address,collector:65536",
        "address,::1:4317",
        "address,unix:",
        "address,unix://host/s",
        "address,a b:4317",
        "sampling-rate,-1",
        "sampling-rate,1000001",
        "sampling-rate,4294967296"
    })
    void refusesAnInvalidSettingOfTracingOnlyIfThatIsOn(String name, String value) {
        String flag = "distributed-tracing-" + name;
        assertThat(of(Map.of(flag, value), Map.of()).process().tracing()).isNull();
        assertThatThrownBy(of(Map.of(flag, value, "enable-distributed-tracing", "true"), Map.of())::process)
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageStartingWith("--" + flag + " must be");
    }

    @Test
    void warnsOfFlagsWithoutEffectByName() {
        Settings settings = of(Map.of("enable-pprof", "true"), Map.of());
        settings.process();
        assertThat(settings.warnings())
                .containsExactly(
                        "--enable-pprof has no effect on the Java virtual machine; docs/operators/maintenance.md names the"
                                + " alternative");
    }

    @Test
    void configuresChecksAndBackups() {
        MemberConfig config = of(
                        Map.of(
                                "feature-gates", "CompactHashCheck=true",
                                "corrupt-check-time", "1h",
                                "backup-dir", "/backups",
                                "metrics", "extensive",
                                "bootstrap-defrag-threshold-megabytes", "3"),
                        Map.of("QUORATE_BACKUP_RETENTION", "5"))
                .member()
                .config();
        assertThat(config.get(Flags.CORRUPT_CHECK_TIME)).isEqualTo(Duration.ofHours(1));
        assertThat(config.compactHashCheckInterval()).isEqualTo(Duration.ofMinutes(1));
        assertThat(config.get(Flags.BACKUP_DIR)).contains(Path.of("/backups"));
        assertThat(config.get(Flags.BACKUP_RETENTION)).isEqualTo(5);
        assertThat(config.get(Flags.METRICS)).isEqualTo("extensive");
        assertThat(config.defragmentationBytes()).isEqualTo(3 << 20);
        assertThat(MemberConfig.DEFAULTS.compactHashCheckInterval()).isZero();
    }

    @Test
    void enablesAllGatesOfAStage() {
        Settings settings = of(Map.of("feature-gates", "AllAlpha=true,CompactHashCheck=false"), Map.of());
        assertThat(settings.member().config().isEnabled(FeatureGate.INITIAL_CORRUPT_CHECK))
                .isTrue();
        assertThat(settings.member().config().isEnabled(FeatureGate.COMPACT_HASH_CHECK))
                .isFalse();
        assertThat(of(Map.of(), Map.of()).member().config().isEnabled(FeatureGate.FAST_LEASE_KEEP_ALIVE))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "http://localhost:1 | ''",
                "http://0.0.0.0:1,http://[::]:1,http://127.0.0.1:1,http://[::1]:1 | ''",
                "http://m1.example.com:1,http://10.0.0.7:1,http://[2001:db8::1]:1 | 10.0.0.7",
                "http://[2001:db8::1]:1,http://z.example.com:1 | 2001:db8::1"
            })
    void takesTheLocalAddressFromThePeerUrls(String urls, String address) {
        Map<String, String> given = Map.of("initial-advertise-peer-urls", urls);
        assertThat(of(given, Map.of()).member().config().localAddress()).isEmpty();
        Settings settings = of(given, Map.of("ETCD_FEATURE_GATES", "SetMemberLocalAddr=true"));
        assertThat(settings.member().config().localAddress()).isEqualTo(address);
    }

    @Test
    void takesTheMemoryBudgetFromItsFlagOrVariable() {
        Map<String, String> variable = Map.of("QUORATE_MEMORY_BUDGET_BYTES", "50000000");
        assertThat(memoryBytes(Map.of(), Map.of())).isZero();
        assertThat(memoryBytes(Map.of(), variable)).isEqualTo(50_000_000);
        assertThat(memoryBytes(Map.of("memory-budget-bytes", "5000000000"), Map.of()))
                .isEqualTo(5_000_000_000L);
    }

    private long memoryBytes(Map<String, String> flags, Map<String, String> variables) {
        return of(flags, variables).member().config().get(Flags.MEMORY_BUDGET_BYTES);
    }

    @ParameterizedTest
    @CsvSource({"backup-interval,0s", "backup-retention,0"})
    void refusesBackupsThatCannotBeKept(String name, String value) {
        assertThatThrownBy(() -> of(Map.of(name, value), Map.of()).member())
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContaining("must be >0");
    }
}
