/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class Utf8TextTest {
    @Test
    void dropsOnlyTheMarksAtTheStartOfALine() {
        assertThat(Utf8Text.decode("\ufeffé\r\n\ufeff😀\ufeff\n".getBytes(UTF_8)))
                .isEqualTo("é\r\n😀\ufeff\n");
        assertThat(Utf8Text.decode(new byte[0])).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "fffe6100, line 1 is not valid UTF-8",
        "61006200, line 1 has a zero byte",
        "610d0ae90a, line 2 is not valid UTF-8",
        "610a0ac3, line 3 is not valid UTF-8"
    })
    void namesTheLineAndTheCause(String hex, String cause) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Utf8Text.decode(HexFormat.of().parseHex(hex)))
                .withMessage(cause + "; save the text as UTF-8");
    }
}
