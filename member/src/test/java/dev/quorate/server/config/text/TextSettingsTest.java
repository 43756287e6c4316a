/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.security.TlsProtocols;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.InvalidSettingException;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.Setting;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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

    private static Map<String, String> texts(MemberConfig config) {
        Map<String, String> texts = new HashMap<>();
        Flags.declared().all().forEach(setting -> texts.put(setting.name(), config.text(setting)));
        return texts;
    }

    private static String another(Setting<?> setting) {
        return SAMPLES.getOrDefault(
                setting.name(),
                switch (setting.type()) {
                    case BOOL -> String.valueOf(setting.defaultText().equals("false"));
                    case INT, UINT, UINT32 -> "777";
                    case DURATION -> "7s";
                    case GATES -> "AllAlpha=true";
                    case URLS, ORIGINS -> "http://127.0.0.7:7";
                    default -> "a=b";
                });
    }

    @Test
    void changesEachSettingAndNoOther() {
        for (Setting<?> setting : Flags.declared().all()) {
            String name = setting.name();
            MemberConfig changed = apply(MemberConfig.DEFAULTS, name, another(setting));

            Map<String, String> expected = texts(MemberConfig.DEFAULTS);
            expected.put(name, another(setting));
            assertThat(texts(changed)).as(name).isEqualTo(expected);
            assertThat(TextSettings.of(Map.of()).applyTo(changed))
                    .as("%s is kept", name)
                    .isEqualTo(changed);
        }
    }

    @Test
    void checksTheAddressesOfPeersAsTheServerDoes() {
        assertThat(MemberConfig.DEFAULTS.tls(Flags.PEER_TLS).rules().clientAddress())
                .isTrue();
    }

    @Test
    void takesZeroForTheDefaultAndIgnoresAnEmptyUrl() {
        MemberConfig base = MemberConfig.DEFAULTS
                .with(Flags.COMPACTION_BATCH_LIMIT, 5)
                .with(Flags.LISTEN_PEER_URLS, List.of("http://127.0.0.7:7"));

        assertThat(apply(base, "compaction-batch-limit", "0").get(Flags.COMPACTION_BATCH_LIMIT))
                .isEqualTo(1000);
        assertThat(apply(base, "listen-peer-urls", "")).isEqualTo(base);
    }

    @Test
    void treatsATypedValueLikeItsText() {
        MemberConfig base = MemberConfig.DEFAULTS;

        assertThat(base.with(Flags.WATCH_PROGRESS_NOTIFY_INTERVAL, Duration.ZERO)
                        .get(Flags.WATCH_PROGRESS_NOTIFY_INTERVAL))
                .isEqualTo(Duration.ofMinutes(10));
        assertThatThrownBy(() -> base.with(Flags.FEATURE_GATES, Map.of("LeaseCheckPoint", true)))
                .hasMessageContaining("LeaseCheckPoint");
        assertThatThrownBy(() -> base.with(Flags.V2_DEPRECATION, "drop")).hasMessageContaining("v2-deprecation");
    }

    @Test
    void readsConcatenatedFilesWithByteOrderMarks(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("both.yml"), "\ufeffname: a\r\n\ufeffdata-dir: b\r\n");

        assertThat(TextSettings.read(file).applyTo(MemberConfig.DEFAULTS).get(Flags.DATA_DIR))
                .isEqualTo(Path.of("b"));
    }

    @Test
    void keepsDiscardingV2DataAfterAnIgnoredStage() {
        MemberConfig discarding = apply(MemberConfig.DEFAULTS, "v2-deprecation", "write-only-drop-data");

        assertThat(apply(discarding, "v2-deprecation", "write-only").discardsV2Data())
                .isTrue();
    }

    @Test
    void showsNoValueInItsText() {
        assertThat(apply(MemberConfig.DEFAULTS, "discovery-password", "tulip"))
                .hasToString("MemberConfig[discovery-password]");
    }

    @Test
    void keepsEarlierValuesOfSettingsThatBelongTogether() {
        String suite = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
        MemberConfig config = apply(apply(MemberConfig.DEFAULTS, "cipher-suites", suite), "tls-max-version", "TLS1.2");
        assertThat(config.tls(Flags.PEER_TLS).protocols()).isEqualTo(TlsProtocols.of("", "TLS1.2", List.of(suite)));

        config = apply(apply(config, "feature-gates", "LeaseCheckpoint=true"), "feature-gates", "PriorityRequest=true");
        assertThat(config.isEnabled(FeatureGate.LEASE_CHECKPOINT)).isTrue();
        assertThat(config.isEnabled(FeatureGate.PRIORITY_REQUEST)).isTrue();

        MemberConfig hourly = apply(config, "auto-compaction-retention", "1h");
        assertThatThrownBy(() -> apply(hourly, "auto-compaction-mode", "revision"))
                .hasMessageContaining("set --auto-compaction-retention with it");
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
