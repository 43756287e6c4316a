/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.quorate.api.mutation.Mutations;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

@Timeout(60)
class ConfigFileTest {
    private final Mutations mutations = new Mutations(IllegalArgumentException.class, text -> {
        try {
            ConfigFile.parse(text);
            ConfigFile.lines(text, warning -> {});
        } catch (YamlEngineException e) {
            throw new IllegalArgumentException(e);
        }
    });

    @Test
    void throwsOnlyItsOwnExceptionsForMutations() {
        mutations.checkMutationsOf(
                "name: 'm1'\nsnapshot-count: 1_000\nx: [0x1f, 1.5e3, ~, yes]\n---\nb: |\n  text\n",
                "a: &t\n  cert-file: \"a\\u00e9\"\nb:\n  <<: [*t]\n  c: !!int 7\n",
                "{\"maxsize\": 100, \"compress\": false}");
    }

    @ParameterizedTest
    @CsvSource({
        "'a: ', x, false",
        "'a: 1 #', x, true",
        "'a: [', '12345678, ', false",
        "'a: ', [, false",
        "'a: ', '{a: ', false",
        "'a: ', 9, false"
    })
    void readsLongInputsInProportionToTheirSize(String start, String unit, boolean valid) {
        assertThat(mutations.checkLargest(1 << 15, start, unit, "")).isEqualTo(valid);
    }

    /** Each of the lines refers four times to the one before it. */
    @ParameterizedTest
    @ValueSource(strings = {"[%1$s, %1$s, %1$s, %1$s]", "{<<: [%1$s, %1$s, %1$s, %1$s]}"})
    void refusesAliasesThatMultiplyTheFile(String value) {
        StringBuilder text = new StringBuilder("a0: &a0 {x: y}\n");
        for (int i = 1; i <= 10; i++) {
            text.append("a" + i + ": &a" + i + " " + String.format(Locale.ROOT, value, "*a" + (i - 1)) + "\n");
        }

        assertThatIllegalArgumentException()
                .isThrownBy(() -> ConfigFile.parse(text.toString()))
                .withMessageContaining("aliases");
    }

    @Test
    void refusesManyAliasesOfALongText() {
        String start = "a: &a " + "x".repeat(1000) + "\nb: [";

        assertThat(mutations.checkLargest(1200, start, "*a, ", "]")).isTrue();
        assertThat(mutations.checkLargest(1 << 15, start, "*a, ", "]")).isFalse();
    }

    @Test
    void readsAFileOfFourMebibytesAndRefusesOneWithTooManyValues() {
        assertThat(ConfigFile.parse("# comment\n".repeat(400_000) + "a: b")).containsKey("a");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ConfigFile.parse("a: [" + "b,".repeat(10_000) + "]"))
                .withMessageContaining("more than 10000 keys and values");
    }
}
