/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.mutation.Mutations;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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
        "'a: ', x, true",
        "'a: [', '12345678, ', false",
        "'a: ', [, false",
        "'a: ', '{a: ', false",
        "'a: ', 9, false"
    })
    void readsLongInputsInProportionToTheirSize(String start, String unit, boolean valid) {
        assertThat(mutations.checkLargest(1 << 15, start, unit, "")).isEqualTo(valid);
    }
}
