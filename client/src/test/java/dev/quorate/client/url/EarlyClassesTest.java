/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.url;

import static org.assertj.core.api.Assertions.assertThatCode;

import org.junit.jupiter.api.Test;

class EarlyClassesTest {
    @Test
    void namesOnlyClassesThatTheLibrariesHave() {
        for (String name : EarlyClasses.NAMES) {
            assertThatCode(() -> Class.forName(name)).doesNotThrowAnyException();
        }
    }
}
