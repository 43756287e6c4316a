/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.bytes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.mutation.Mutations;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class LosslessUtf8Test {
    @Test
    void leavesValidTextUnchanged() {
        String text = "/a\u00e9\ufffd\ud83d\udc80"; // the second half of the pair is in the range of the raw bytes

        assertThat(LosslessUtf8.decode(Bytes.utf8(text))).isEqualTo(text);
        assertThat(LosslessUtf8.encode(text)).isEqualTo(Bytes.utf8(text));
    }

    @Test
    void restoresAnyBytes() {
        Mutations mutations = new Mutations(IOException.class, input -> {
            Bytes bytes = Bytes.wrap(Mutations.bytes("-" + input)).slice(1, input.length() + 1);
            assertThat(LosslessUtf8.encode(LosslessUtf8.decode(bytes))).isEqualTo(bytes);
        });

        mutations.checkMutationsOf("a\303\251\357\277\275\360\237\222\200", "\355\240\275\355\262\200\377");
        int length = 1 << 20;
        String invalidByte = "\377"; // fills the whole input, with nothing before or after it
        assertThat(mutations.checkLargest(length, /* start= */ "", invalidByte, /* end= */ ""))
                .isTrue();
    }
}
