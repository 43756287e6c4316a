/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.ctl.io.Output;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class OutputFailureTest {
    private static final OutputStream FULL_DISK = new OutputStream() {
        @Override
        public void write(int value) throws IOException {
            throw new IOException("No space left on device");
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            write(0);
        }
    };

    private static String report(Throwable failure) {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        Output err = new Output(printed);
        int code = Main.report(failure, err);
        err.flush();
        return code + " " + printed.toString(StandardCharsets.UTF_8);
    }

    @Test
    void endsSilentlyAtAClosedPipe() throws IOException {
        Pipe pipe = Pipe.open();
        pipe.source().close();
        try (OutputStream sink = Channels.newOutputStream(pipe.sink())) {
            assertThat(report(catchThrowable(() -> new Output(sink).println("a").flush())))
                    .isEqualTo("141 ");
        }
    }

    @Test
    void namesOtherFailures() {
        assertThat(report(
                        catchThrowable(() -> new Output(FULL_DISK).println("a").flush())))
                .isEqualTo("1 Error: write /dev/stdout: no space left on device\n");
        assertThat(report(new UncheckedIOException("cannot read x", new IOException("Broken pipe"))))
                .isEqualTo("1 Error: cannot read x: Broken pipe\n");
    }

    @Test
    void namesTheRemedyWhenTheHeapIsFull() {
        assertThat(report(new OutOfMemoryError("Java heap space")))
                .startsWith("1 Error: out of memory")
                .contains("QUORATE_JAVA_OPTS")
                .doesNotContain("--limit")
                .hasLineCount(1);
    }

    @Test
    void continuesWhenAMessageCannotBeWritten() {
        assertThatCode(() -> Output.forMessages(FULL_DISK).println("50 %").flush())
                .doesNotThrowAnyException();
    }
}
