/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.mutation.Mutations;
import org.junit.jupiter.api.Test;

class QuotedTest {
    @Test
    void quotesLikeGo() {
        assertThat(Quoted.of("a \"b\"\\\n\t\u0001\u007f")).isEqualTo("\"a \\\"b\\\"\\\\\\n\\t\\x01\\x7f\"");
        assertThat(Quoted.of("\u00e4\u20ac\ud83d\ude00\u00a0\u200b"))
                .isEqualTo("\"\u00e4\u20ac\ud83d\ude00\\u00a0\\u200b\"");
        assertThat(Quoted.of(Bytes.wrap(new byte[] {'a', (byte) 0xFF, (byte) 0xC3, 'b'})))
                .isEqualTo("\"a\\xff\\xc3b\"");
    }

    @Test
    void refusesTextWithoutItsClosingQuote() {
        assertThatThrownBy(() -> Quoted.read("\"abc", 0)).hasMessage("unexpected EOF");
        assertThatThrownBy(() -> Quoted.read("\"\\q\"", 0)).hasMessage("invalid syntax");
        assertThatThrownBy(() -> Quoted.read("abc", 0)).hasMessage("expected quoted string");
    }

    @Test
    void splitsLinesAtSpacesOutsideQuotes() {
        assertThat(Words.split("put 'a b'  \"c\\td\" e\"f")).containsExactly("put", "a b", "c\td", "e\"f");
        assertThat(Words.split("  ")).isEmpty();
    }

    @Test
    void readsAnyBytesThatItHasQuotedAndRefusesOtherText() {
        Mutations mutations = new Mutations(IllegalArgumentException.class, text -> {
            Bytes bytes = Bytes.wrap(Mutations.bytes(text));
            String raw = ByteText.encode(Quoted.of(bytes));
            assertThatCode(() -> assertThat(Quoted.read(raw + " rest", 0))
                            .isEqualTo(new Quoted.Unquoted(text, raw.length())))
                    .doesNotThrowAnyException();

            assertThat(Quoted.read(text, 0).end()).isBetween(2, text.length());
        });

        mutations.checkMutationsOf("\"a\\x41\\101\\u00e9\\U0001F600\\n\303\251\360\237\230\200\" b", "\"\"");
    }
}
