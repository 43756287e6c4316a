/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.security.TlsFiles;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Converts the deprecated, flat configuration to the one with groups. */
@SuppressWarnings("deprecation")
class FlatConfigTest {
    private final MemberConfig defaults = MemberConfig.builder().build();

    @Test
    void hasTheSameDefaults() {
        assertThat(defaults.grouped()).isEqualTo(dev.quorate.server.config.MemberConfig.DEFAULTS);
    }

    @Test
    void carriesEachSettingToAPlaceOfItsOwn() throws ReflectiveOperationException {
        Set<Object> results = new HashSet<>(Set.of(defaults.grouped()));
        for (RecordComponent setting : MemberConfig.class.getRecordComponents()) {
            MemberConfig.Builder builder = MemberConfig.builder();
            MemberConfig.Builder.class
                    .getMethod(setting.getName(), setting.getType())
                    .invoke(builder, otherThan(setting.getAccessor().invoke(defaults), setting.getName()));
            assertThat(results.add(builder.build().grouped()))
                    .as(setting.getName())
                    .isTrue();
        }
    }

    @Test
    void keepsTheDemandForClientCertificates() {
        TlsConfig tls = new TlsConfig(new TlsFiles("cert", "key", "", "", "", true, false), false, 1);
        assertThat(tls.grouped().settings().rules().clientsRequired()).isTrue();
    }

    private static Object otherThan(Object value, String name) {
        return switch (value.getClass().getSimpleName()) {
            case "Boolean" -> !(Boolean) value;
            case "Integer" -> 7;
            case "Long" -> 7L;
            case "String" -> "other";
            case "Duration" -> Duration.ofDays(7);
            case "TlsConfig" -> new TlsConfig(TlsFiles.NONE, true, 7);
            case "ClusterState" -> MemberConfig.ClusterState.EXISTING;
            case "AutoCompactionMode" -> MemberConfig.AutoCompactionMode.REVISION;
            case "Optional" ->
                Optional.of(name.equals("walDir") ? Path.of("wal") : InitialCluster.parse("a=http://a:1"));
            default -> value instanceof Path ? Path.of("other") : List.of("http://other:1");
        };
    }
}
