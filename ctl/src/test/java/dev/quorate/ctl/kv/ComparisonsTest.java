/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.mutation.Mutations;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ComparisonsTest {
    @Test
    void throwsOnlyItsOwnExceptionForMutationsAndLongInputs() {
        Mutations mutations = new Mutations(IllegalArgumentException.class, Comparisons::parse);

        mutations.checkMutationsOf("mod(\"a\") > \"0\"", "val( \"\\x00\\u00e9\") != \"\\377\"", "c(\"k\") = \"-1\"");
        assertThat(mutations.checkLargest(1 << 20, "val(\"a\") = \"", "\\x41", "\""))
                .isTrue();
        assertThat(mutations.checkLargest(1 << 17, "mod(\"a\") = \"", "9", "\""))
                .isFalse();
    }
}
