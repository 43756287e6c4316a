/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.text;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.mutation.Mutations;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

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

    @Test
    @Timeout(60)
    void throwsOnlyItsOwnExceptionForMutationsAndLongInputs() {
        Mutations mutations = new Mutations(
                IllegalArgumentException.class, text -> Words.lines(text).forEach(Words::splitWhole));

        mutations.checkMutationsOf("put 'a b' \"\\x41\\101\\u00e9\\U0001F600\\n\"", "# c\nget a \\\n --prefix");
        assertThat(mutations.checkLargest(1 << 18, "\"", "\\\"", "\"")).isTrue();
        assertThat(mutations.checkLargest(1 << 18, "", "a ", "")).isTrue();
        assertThat(mutations.checkLargest(1 << 18, "", " ", "a")).isTrue();
        assertThat(mutations.checkLargest(1 << 18, "'", "a\n", "")).isFalse();
    }
}
