/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.platform.DurationText;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Values as the parsers of Go accept them. */
class ValuesTest {
    @ParameterizedTest
    @CsvSource({
        "0, 0",
        "100, 100",
        "+100, 100",
        "-5, -5",
        "0x1F, 31",
        "0X_1f, 31",
        "0b101, 5",
        "0o17, 15",
        "017, 15",
        "1_000, 1000",
        "-0x10, -16",
        "9223372036854775807, 9223372036854775807",
    })
    void readsIntegers(String text, long value) {
        assertThat(Values.number(text)).isEqualTo(value);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "08", "1__0", "_1", "1_", "0x", "0b2", "1e3", "1.0", " 1", "--1", "ten", "\u0661"})
    void refusesOtherTexts(String text) {
        assertThatThrownBy(() -> Values.number(text)).hasMessage("parse error");
    }

    @Test
    void refusesIntegersOutOfRange() {
        assertThatThrownBy(() -> Values.number("9223372036854775808")).hasMessage("value out of range");
        assertThatThrownBy(() -> Values.unsigned("18446744073709551616")).hasMessage("value out of range");
        assertThat(Values.unsigned("18446744073709551615")).isEqualTo(Long.MAX_VALUE);
        assertThatThrownBy(() -> Values.unsigned("+1")).hasMessage("parse error");
    }

    @ParameterizedTest
    @CsvSource({
        "0, 0, 0s",
        "-0, 0, 0s",
        "1ns, 1, 1ns",
        "1\u00b5s, 1000, 1\u00b5s",
        "1\u03bcs, 1000, 1\u00b5s",
        "1.5us, 1500, 1.5\u00b5s",
        "100ms, 100000000, 100ms",
        ".5s, 500000000, 500ms",
        "1.s, 1000000000, 1s",
        "8.5s, 8500000000, 8.5s",
        "1.5h, 5400000000000, 1h30m0s",
        "1h1h, 7200000000000, 2h0m0s",
        "+1m30s, 90000000000, 1m30s",
        "-1s, -1000000000, -1s",
    })
    void readsAndWritesDurations(String text, long nanos, String written) {
        assertThat(Values.duration(text)).isEqualTo(Duration.ofNanos(nanos));
        assertThat(DurationText.format(Values.duration(text))).isEqualTo(written);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "5", "1d", "s", ".s", "1 s", "1s ", "3000000h", "--1s", "1S"})
    void refusesOtherDurations(String text) {
        assertThatThrownBy(() -> Values.duration(text)).hasMessage("parse error");
    }

    @Test
    void readsBooleans() {
        assertThat(new String[] {"1", "t", "T", "true", "TRUE", "True"}).allMatch(Values::bool);
        assertThat(new String[] {"0", "f", "F", "false", "FALSE", "False"}).noneMatch(Values::bool);
        assertThatThrownBy(() -> Values.bool("tRUE")).hasMessage("parse error");
        assertThatThrownBy(() -> Values.bool("yes")).hasMessage("parse error");
    }

    @Test
    void sortsUrlsAndDropsRepetitions() {
        assertThat(Values.urls("HTTP://b_b:1,http://a:1,http://a:1")).containsExactly("http://a:1", "http://b_b:1");
    }

    @Test
    void readsOrRefusesMutatedValues() {
        List<Consumer<Bytes>> types = Stream.<Consumer<String>>of(
                        Values::bool, Values::number, Values::unsigned, Values::duration, Values::gates, Values::urls)
                .<Consumer<Bytes>>map(type -> text -> type.accept(text.toUtf8()))
                .toList();

        Mutations.ofFamily(IllegalArgumentException.class, types)
                .checkMutationsOf(
                        "True", "-0x1_f", "0o17", "1h0.5s", "InitialCorruptCheck=true", "http://a:1,unix://b:0");
    }
}
