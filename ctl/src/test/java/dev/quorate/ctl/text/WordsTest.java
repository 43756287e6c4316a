/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Text that is pasted into the shell. */
class WordsTest {
    @Test
    void splitsLinesOutsideQuotes() {
        String text = """
            put a it's
            # a 'comment
            put b "x \\" 'y"
            put c 'one
            two'
            get a \\
              --prefix""";

        assertThat(Words.lines(text))
                .containsExactly(
                        "put a it's", "# a 'comment", "put b \"x \\\" 'y\"", "put c 'one\ntwo'", "get a   --prefix");
    }
}
