/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.security.TlsProtocols;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.LeaseConfig;
import dev.quorate.server.config.MemberConfig;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;

class TextSettingsTest {
    /** Values for the texts that have a syntax. */
    private static final Map<String, String> SAMPLES = Map.of(
            "initial-cluster-state", "existing",
            "tls-min-version", "TLS1.3",
            "tls-max-version", "TLS1.2",
            "cipher-suites", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "auto-compaction-mode", "revision",
            "auto-compaction-retention", "7",
            "metrics", "extensive",
            "v2-deprecation", "write-only-drop-data");

    @Test
    void refusesAnOversizedFile(@TempDir Path folder) throws IOException {
        Path file = Files.write(folder.resolve("large.yml"), new byte[5 << 20]);

        assertThatThrownBy(() -> TextSettings.read(file))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessage("open " + file + ": it is larger than 4 MiB");
    }

    private static MemberConfig apply(MemberConfig base, String name, String value) {
        return TextSettings.of(Map.of(name, value)).applyTo(base);
    }

    private static Declarations declared(MemberConfig base) {
        Declarations declared = new Declarations();
        MemberFlags.read(declared, base);
        return declared;
    }

    private static Map<String, String> texts(MemberConfig config) {
        Map<String, String> texts = new HashMap<>();
        declared(config).all().forEach(setting -> texts.put(setting.name(), setting.defaultText()));
        return texts;
    }

    private static String another(Setting setting) {
        return SAMPLES.getOrDefault(
                setting.name(),
                switch (setting.type()) {
                    case BOOL -> String.valueOf(setting.defaultText().equals("false"));
                    case INT, UINT, UINT32 -> "777";
                    case DURATION -> "7s";
                    case URLS, ORIGINS -> "http://127.0.0.7:7";
                    default -> "a=b";
                });
    }

    /** Finds a declaration that takes its default from one component and sets another. */
    @Test
    void changesTheComponentOfEachSettingAndNoOther() {
        MemberConfig base = TextSettings.of(
                        Map.of("cert-file", "c", "peer-cert-file", "p", "feature-gates", "CompactHashCheck=true"))
                .applyTo(MemberConfig.DEFAULTS);
        for (Setting setting : declared(base).all()) {
            String name = setting.name();
            if (setting.effect() != Setting.Effect.SERVED
                    || name.startsWith("database-") // MemberConfig has no component for these
                    || List.of("feature-gates", "v2-deprecation", "allow-old-etcd")
                            .contains(name)) {
                continue;
            }
            MemberConfig changed = apply(base, name, another(setting));
            assertThat(changed).as(name).isNotEqualTo(base);
            assertThat(TextSettings.of(Map.of()).applyTo(changed))
                    .as("%s is kept", name)
                    .isEqualTo(changed);
            Map<String, String> expected = texts(base);
            expected.put(name, another(setting));
            if (!List.of("cipher-suites", "auto-compaction-retention")
                    .contains(name)) { // these are stored in other forms
                assertThat(texts(changed)).as(name).isEqualTo(expected);
            }
        }
    }

    @Test
    void keepsEarlierValuesOfSettingsThatShareAComponent() {
        String suite = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
        MemberConfig config = apply(apply(MemberConfig.DEFAULTS, "cipher-suites", suite), "tls-max-version", "TLS1.2");
        assertThat(config.peers().tls().settings().protocols())
                .isEqualTo(TlsProtocols.of("", "TLS1.2", List.of(suite)));

        config = apply(apply(config, "feature-gates", "LeaseCheckpoint=true"), "feature-gates", "PriorityRequest=true");
        assertThat(config.service().leases()).isEqualTo(new LeaseConfig(true, true, true));

        MemberConfig hourly = apply(config, "auto-compaction-retention", "1h");
        assertThatThrownBy(() -> apply(hourly, "auto-compaction-mode", "revision"))
                .hasMessageContaining("set --auto-compaction-retention with it");
    }

    @Test
    void checksTheAddressesOfPeersAsTheServerDoes() {
        assertThat(apply(MemberConfig.DEFAULTS, "peer-cert-file", "p")
                        .peers()
                        .tls()
                        .settings()
                        .rules()
                        .clientAddress())
                .isTrue();
    }

    @Test
    void reportsTheDefaultsOfTheRecordsForFeatureGates() {
        MemberConfig unset = TextSettings.of(Map.of()).applyTo(MemberConfig.DEFAULTS);
        for (FeatureGate gate : FeatureGate.values()) {
            assertThat(apply(unset, "feature-gates", gate.text() + "=" + gate.isEnabled(Map.of())))
                    .isEqualTo(unset);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            nmae                 | a                  | nmae is not a setting of a member
            log-level            | debug              | log-level is not a setting of a member
            max-txn-ops          | many               | invalid value "many" for max-txn-ops: parse error
            election-timeout     | 60000              | --election-timeout[60000ms] is too long
            listen-client-urls   | http://db.test:1   | expected IP in URL for binding (http://db.test:1)
            auto-compaction-mode | often              | unknown auto-compaction-mode "often"
            tls-min-version      | TLS1.1             | unexpected TLS version "TLS1.1"
            """)
    void refusesInvalidSettings(String name, String value, String message) {
        assertThatThrownBy(() -> apply(MemberConfig.DEFAULTS, name, value))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageStartingWith(message);
    }

    @Test
    void needsTheYamlParserOnlyForFiles(@TempDir Path folder) throws IOException, ReflectiveOperationException {
        Path file = Files.writeString(folder.resolve("c.yaml"), "name: a");
        URL[] path = Stream.of(TextSettings.class, TlsProtocols.class, Logger.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (URLClassLoader loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
            Class<?> settings = loader.loadClass(TextSettings.class.getName());
            assertThat(settings.getMethod("of", Map.class).invoke(null, Map.of("name", "a")))
                    .isInstanceOf(settings);
            Method read = settings.getMethod("read", Path.class);
            assertThatThrownBy(() -> read.invoke(null, file))
                    .cause()
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("add org.snakeyaml:snakeyaml-engine");
        }
    }
}
