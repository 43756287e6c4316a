/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.mutation.Mutations;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationTextTest {
    @ParameterizedTest
    @CsvSource({
        "0s,0",
        "5ns,5",
        "1.5\u00b5s,1500",
        "1.608112ms,1608112",
        "2s,2000000000",
        "1m30s,90000000000",
        "1h0m1s,3601000000000",
        "-8.5s,-8500000000",
        "2562047h47m16.854775807s,9223372036854775807"
    })
    void writesAndParses(String text, long nanos) {
        assertThat(DurationText.format(nanos)).isEqualTo(text);
        assertThat(DurationText.nanos(text)).isEqualTo(nanos);
    }

    @ParameterizedTest
    @CsvSource({
        "+0,0",
        ".5s,500000000",
        "1.s,1000000000",
        "1h1h,7200000000000",
        "0.9ns0.9ns,0",
        "0.1234567890123456789s,123456789",
        "-9223372036854775808ns,-9223372036854775808"
    })
    void parsesNonCanonicalDurations(String text, long nanos) {
        assertThat(DurationText.nanos(text)).isEqualTo(nanos);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "+", "x", ".", ".s", "1s.", "9223372036854775808ns", "2562048h", "99999999999999999999s"})
    void rejectsMalformedDurations(String text) {
        assertThatThrownBy(() -> DurationText.nanos(text)).hasMessage("time: invalid duration \"" + text + "\"");
    }

    @Test
    void rejectsUnitsThatAreMissingOrUnknown() {
        assertThatThrownBy(() -> DurationText.nanos("5")).hasMessage("time: missing unit in duration \"5\"");
        assertThatThrownBy(() -> DurationText.nanos("1..s")).hasMessage("time: missing unit in duration \"1..s\"");
        assertThatThrownBy(() -> DurationText.nanos("5q")).hasMessage("time: unknown unit \"q\" in duration \"5q\"");
        assertThatThrownBy(() -> DurationText.nanos("5\"\u00e9\t"))
                .hasMessage("time: unknown unit \"\\\"\\xc3\\xa9\\x09\" in duration \"5\\\"\\xc3\\xa9\\x09\"");
    }

    @Test
    @Timeout(60)
    void throwsOnlyItsOwnExceptionForMutationsAndLongInputs() {
        Mutations mutations = new Mutations(IllegalArgumentException.class, DurationText::parse);

        mutations.checkMutationsOf("1h30m0.5s", "-9223372036854775808ns", ".25\u00b5s");
        assertThat(mutations.checkLargest(1 << 17, "", "1ns", "")).isTrue();
        assertThat(mutations.checkLargest(1 << 17, "0.", "9", "s")).isTrue();
        assertThat(mutations.checkLargest(1 << 17, "", "9", "s")).isFalse();
    }
}
