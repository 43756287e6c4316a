/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import org.junit.jupiter.api.Test;

class FailureTextTest {
    @Test
    void prefersTheFirstMessage() {
        assertThat(FailureText.of(new IOException("outer", new IOException("inner"))))
                .isEqualTo("outer");
        assertThat(FailureText.of(new IOException(null, new IOException("inner"))))
                .isEqualTo("inner");
    }

    @Test
    void describesTheClassOfAFailureWithoutMessage() {
        assertThat(FailureText.of(new IOException(null, new ClosedChannelException())))
                .isEqualTo("closed channel");
        assertThat(FailureText.of(new EOFException())).isEqualTo("EOF");
        assertThat(FailureText.of(new Exception())).isEqualTo("unknown failure");
    }

    @Test
    void endsAtACycleOfCauses() {
        EOFException first = new EOFException();
        first.initCause(new EOFException().initCause(first));

        assertThat(FailureText.of(first)).isEqualTo("EOF");
    }
}
