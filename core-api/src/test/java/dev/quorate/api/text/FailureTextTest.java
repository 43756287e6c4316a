/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class FailureTextTest {
    @Test
    void endsWithTheInnermostCause() {
        assertThat(FailureText.of(new IOException("outer", new IOException("inner"))))
                .isEqualTo("outer: inner");
        assertThat(FailureText.of(new IOException("outer: inner", new IOException("Inner"))))
                .isEqualTo("outer: inner");
        assertThat(FailureText.of(new IOException("not a port", new NumberFormatException("For input string"))))
                .isEqualTo("not a port");
        assertThat(FailureText.of(new IOException(null, new IOException("inner"))))
                .isEqualTo("inner");
    }

    @Test
    void namesNoClass() {
        IOException denied = new AccessDeniedException("/data");

        assertThat(FailureText.of(new CompletionException(new UncheckedIOException(denied))))
                .isEqualTo("/data: permission denied");
        assertThat(FailureText.of(new CompletionException(new UncheckedIOException("cannot list", denied))))
                .isEqualTo("cannot list: /data: permission denied");
        assertThat(FailureText.of(new NoSuchFileException("/data"))).isEqualTo("/data: no such file");
        assertThat(FailureText.of(new OutOfMemoryError("Metaspace"))).isEqualTo("out of memory: Metaspace");
    }

    @Test
    void givesTheRemedyForAFullDiskOnce() {
        Exception full = new UncheckedIOException("cannot write", new IOException("No space left on device"));
        String text = FailureText.withRemedy(full);

        assertThat(text).startsWith("cannot write: No space left on device; the disk is full: free space");
        assertThat(FailureText.withRemedy(new IllegalStateException(text, full)))
                .isEqualTo(text);
        assertThat(FailureText.withRemedy(new IOException("other"))).isEqualTo("other");
    }

    @Test
    void recognizesAFullDiskOnEachSystem() {
        for (String words : new String[] {
            "No space left on device",
            "There is not enough space on the disk", // Windows
            "Disk quota exceeded",
            "Disc quota exceeded", // macOS
            "/data/0.wal (Quota exceeded)" // musl
        }) {
            Exception full = new UncheckedIOException("cannot write", new IOException(words));
            assertThat(FailureText.withRemedy(full)).startsWith("cannot write: " + words + "; the disk ");
            assertThat(FailureText.isFullDisk(full)).as(words).isTrue();
        }
    }

    @Test
    void takesNoOtherShortageForAFullDisk() {
        assertThat(new Throwable[] {
                    new IOException("etcdserver: prefix quota exceeded: jobs/"),
                    new IOException("etcdserver: mvcc: database space exceeded"),
                    new IOException("Too many open files")
                })
                .noneMatch(FailureText::isFullDisk);
    }

    @Test
    void describesTheClassOfAFailureWithoutMessage() {
        assertThat(FailureText.of(new IOException(null, new ClosedChannelException())))
                .isEqualTo("closed channel");
        assertThat(FailureText.of(new EOFException())).isEqualTo("EOF");
        assertThat(FailureText.of(new Exception())).isEqualTo("unknown failure");
    }

    @Test
    void omitsTheSystemCallInAFailureOfNetty() {
        Throwable refused = new ConnectException("finishConnect(..) failed with error(-111): Connection refused");
        Throwable annotated = new IOException(refused.getMessage() + ": /10.0.0.1:2380", refused);

        assertThat(FailureText.of(annotated)).isEqualTo("Connection refused: /10.0.0.1:2380");
    }

    @Test
    void recognizesARefusedConnectionInEveryLanguage() {
        for (String call :
                new String[] {"", "connect(..) failed with error(-111): ", "connect(..) failed with error(-61): "}) {
            Throwable refused = new ConnectException(call + "Verbindungsaufbau abgelehnt");
            assertThat(FailureText.isRefusedConnection(refused)).as(call).isTrue();
            assertThat(FailureText.isRefusedConnection(new IOException(refused)))
                    .as(call)
                    .isTrue();
        }
    }

    @Test
    @SuppressWarnings("serial") // the subclass stands for Netty's
    void takesNoOtherFailureForARefusedConnection() {
        assertThat(new Throwable[] {
                    new ConnectException("connection timed out after 2000 ms") {},
                    new ConnectException("finishConnect(..) failed with error(-110): Connection timed out"),
                    new IOException("Connection refused"),
                    null
                })
                .noneMatch(FailureText::isRefusedConnection);
    }

    @Test
    void omitsTheMissingMessageInAFailureOfNetty() {
        Throwable annotated = new IOException("null: /10.0.0.1:2380", new NoRouteToHostException());

        assertThat(FailureText.of(annotated)).isEqualTo("/10.0.0.1:2380: no route to host");
        assertThat(FailureText.of(new CompletionException(annotated))).isEqualTo("/10.0.0.1:2380: no route to host");
    }

    @Test
    void endsAtACycleOfCauses() {
        EOFException first = new EOFException();
        first.initCause(new EOFException().initCause(first));

        assertThat(FailureText.of(first)).isEqualTo("EOF");
    }
}
