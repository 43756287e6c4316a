/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist.settings;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.transport.HttpSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.config.text.TextSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConsoleSettingTest {
    private static final HttpSettings ON = HttpSettings.DEFAULTS.withConsole(true);

    private static HttpSettings server(Map<String, String> line, Map<String, String> environment) {
        return new Settings(Settings.declared(), line, environment)
                .member()
                .config()
                .httpSettings();
    }

    private static Optional<String> address(HttpSettings http, String... clientUrls) {
        return StartLine.consoleAddress(http, List.of(clientUrls));
    }

    @Test
    void serverHasItUnlessSwitchedOff(@TempDir Path folder) throws IOException {
        Path plain = Files.writeString(folder.resolve("plain.yml"), "name: a");
        Path off = Files.writeString(folder.resolve("off.yml"), "enable-console: false");

        assertThat(server(Map.of(), Map.of())).isEqualTo(ON);
        assertThat(server(Map.of("config-file", plain.toString()), Map.of())).isEqualTo(ON);
        assertThat(List.of(
                        server(Map.of("enable-console", "false"), Map.of()),
                        server(Map.of(), Map.of("QUORATE_ENABLE_CONSOLE", "false")),
                        server(Map.of("config-file", off.toString()), Map.of())))
                .containsOnly(HttpSettings.DEFAULTS);
    }

    @Test
    void embeddedMemberHasItOnlyOnRequest() {
        MemberConfig asked = TextSettings.of(Map.of("enable-console", "true")).applyTo(MemberConfig.DEFAULTS);

        assertThat(MemberConfig.DEFAULTS.httpSettings().console()).isFalse();
        assertThat(new HttpSettings(List.of(), Set.of(), Set.of(), true, true).console())
                .isFalse();
        assertThat(asked.httpSettings().console()).isTrue();
    }

    @Test
    void addressIsOneThatABrowserCanOpen() {
        assertThat(address(ON, "unix://a:1", "https://10.0.0.0:2")).contains("https://10.0.0.0:2/console/");
        assertThat(address(ON, "http://0.0.0.0:1")).contains("http://localhost:1/console/");
        assertThat(address(ON, "http://[::]:1")).contains("http://localhost:1/console/");
        assertThat(address(ON.withUrls(List.of("http://a:2")), "http://a:1")).contains("http://a:2/console/");
        assertThat(address(ON.withUrls(List.of("http://a:0")), "http://a:1")).isEmpty();
        assertThat(address(ON, "unix://a:1")).isEmpty();
        assertThat(address(HttpSettings.DEFAULTS, "http://a:1")).isEmpty();
    }
}
