/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.bytes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BytesTextTest {
    @Test
    void showsTextInQuotesAndOtherContentInHexadecimal() {
        assertThat(Bytes.utf8("app/größe")).hasToString("\"app/größe\"");
        assertThat(Bytes.utf8("a\n")).hasToString("610a");
        assertThat(Bytes.utf8("a" + "ö".repeat(40))).hasToString("\"a" + "ö".repeat(31) + "\"…(81 bytes)");
    }
}
