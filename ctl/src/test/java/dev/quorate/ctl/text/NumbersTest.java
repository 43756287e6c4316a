/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NumbersTest {
    @Test
    void parsesTheBoundsOf64Bits() {
        assertThat(Numbers.signed("-9223372036854775808", 10)).isEqualTo(Long.MIN_VALUE);
        assertThat(Numbers.signed("9223372036854775807", 10)).isEqualTo(Long.MAX_VALUE);
        assertThat(Numbers.unsigned("ffffffffffffffff", 16)).isEqualTo(-1);
        assertThat(Numbers.signed("0x1_0", 0)).isEqualTo(16);
        assertThat(Numbers.signed("010", 0)).isEqualTo(8);
    }

    @Test
    void explainsProblemsLikeGo() {
        assertThatThrownBy(() -> Numbers.signed("9223372036854775808", 10))
                .hasMessage("strconv.ParseInt: parsing \"9223372036854775808\": value out of range");
        assertThatThrownBy(() -> Numbers.signed("1__0", 0)).hasMessageEndingWith("invalid syntax");
        assertThatThrownBy(() -> Numbers.signed("1_0", 10)).hasMessageEndingWith("invalid syntax");
        assertThatThrownBy(() -> Numbers.signed("1x", 10))
                .hasMessage("strconv.ParseInt: parsing \"1x\": invalid syntax");
        assertThatThrownBy(() -> Numbers.unsigned("-1", 16))
                .hasMessage("strconv.ParseUint: parsing \"-1\": invalid syntax");
    }

    @ParameterizedTest
    @CsvSource({"0,0 B", "9,9 B", "999,999 B", "1000,1.0 kB", "20480,20 kB", "9950,10 kB", "2147483648,2.1 GB"})
    void writesSizesWithDecimalUnits(long bytes, String text) {
        assertThat(Numbers.size(bytes)).isEqualTo(text);
    }
}
