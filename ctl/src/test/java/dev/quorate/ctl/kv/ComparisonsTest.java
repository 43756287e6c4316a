/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.mutation.Mutations;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ComparisonsTest {
    @ParameterizedTest
    @CsvSource({
        "2e8fa2bc4db81004, 0x2e8fa2bc4db81004",
        "3355079177037680644, 3355079177037680644",
        "0, 0",
        "10, 10",
        "ff, 255",
        "0000000000000010, 16",
        "1234567890123456, 0x1234567890123456",
        "2222222222222222, 2222222222222222",
        "9234567890123456, 9234567890123456"
    })
    void readsALeaseIdAsPrintedOrInDecimal(String text, String id) {
        Set<Long> leases = Set.of(10L, 2222222222222222L);

        assertThat(Comparisons.parse("lease(\"k\") = \"" + text + "\"", leases::contains)
                        .number())
                .isEqualTo(Long.decode(id));
    }

    @Test
    @Tag("slow")
    void throwsOnlyItsOwnExceptionForMutationsAndLongInputs() {
        Mutations mutations =
                new Mutations(IllegalArgumentException.class, line -> Comparisons.parse(line, id -> false));

        mutations.checkMutationsOf(
                "mod(\"a\") > \"0\"",
                "val( \"\\x00\\u00e9\") != \"\\377\"",
                "c(\"k\") = \"-1\"",
                "lease(\"k\") = \"1234567890123456\"");
        assertThat(mutations.checkLargest(1 << 20, "val(\"a\") = \"", "\\x41", "\""))
                .isTrue();
        assertThat(mutations.checkLargest(1 << 17, "mod(\"a\") = \"", "9", "\""))
                .isFalse();
    }
}
