/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.quorate.api.mutation.Mutations;
import javax.security.auth.x500.X500Principal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Subjects are written as in RFC 2253, which reverses the order of their parts. */
class CommonNameTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "CN=root,O=Example | root",
                "O=Example,CN=root | root",
                "CN=a,CN=b | a",
                "CN=\"a, b+c=\\\"d\\\"\",O=Example | a, b+c=\"d\"",
                "OU=x+CN=root | root",
                "O=peer+CN=stranger | stranger",
                "C=US+CN=peer | peer",
                "CN=a+CN=b | b",
                "O=\"CN=x\" | ``",
                "`` | ``",
                "CN=Jürgen | Jürgen",
                "CN=#1e04004a00fc | Jü",
                "CN=#14024afc | Jü",
                "CN=#020101 | ``"
            })
    void readsTheLastCommonName(String subject, String expected) {
        assertThat(CommonName.of(new X500Principal(subject))).isEqualTo(expected);
    }

    @Test
    void readsNamesOfAnyLength() {
        for (int length : new int[] {127, 128, 255, 256, 70_000}) {
            String name = "n".repeat(length);
            assertThat(CommonName.of(new X500Principal("CN=" + name + ",O=" + name + "o")))
                    .isEqualTo(name);
        }
    }

    /** Java refuses some subjects. The name of all others must be readable. */
    @Test
    void readsMutatedSubjects() {
        Mutations mutations = new Mutations(IllegalArgumentException.class, der -> {
            X500Principal subject = new X500Principal(Mutations.bytes(der));
            assertThatCode(() -> CommonName.of(subject)).doesNotThrowAnyException();
        });

        mutations.checkMutationsOf(
                Mutations.input(new X500Principal("OU=x+CN=root,CN=#1e04004a00fc,O=" + "a".repeat(130)).getEncoded()));
    }
}
