/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class SnapshotInputStreamTest {
    private static final class TestStream extends SnapshotInputStream {
        private int chunksRead;

        @Override
        protected void chunkRead() {
            chunksRead++;
        }
    }

    private final TestStream stream = new TestStream();

    @Test
    void returnsTheChunksInOrder() throws IOException {
        assertThat(stream.isAwaitingData()).isTrue();
        stream.append(Bytes.utf8("abc"));
        stream.append(Bytes.utf8("de"));
        assertThat(stream.readNBytes(2)).isEqualTo(Bytes.utf8("ab").toArray());
        assertThat(stream.chunksRead).isZero();
        assertThat(stream.unreadBytes()).isEqualTo(3);
        assertThat(stream.isAwaitingData()).isFalse();
        stream.complete();

        assertThat(stream.readAllBytes()).isEqualTo(Bytes.utf8("cde").toArray());
        assertThat(stream.chunksRead).isEqualTo(2);
        assertThat(stream.receivedBytes()).isEqualTo(5);
        assertThat(stream.isAwaitingData()).isFalse();
    }

    @Test
    void failsWhenItIsAbortedBeforeTheEnd() {
        stream.append(Bytes.utf8("abc"));
        stream.abort("connection lost");
        stream.append(Bytes.utf8("de"));

        assertThatThrownBy(stream::read).isInstanceOf(IOException.class).hasMessageContaining("connection lost");
        assertThat(stream.receivedBytes()).isEqualTo(3);
    }

    @Test
    void ignoresAbortAfterTheEnd() throws IOException {
        stream.append(Bytes.utf8("a"));
        stream.complete();
        stream.abort("connection closed");

        assertThat(stream.readAllBytes()).hasSize(1);
    }
}
