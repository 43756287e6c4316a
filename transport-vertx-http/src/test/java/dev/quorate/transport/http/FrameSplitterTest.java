/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.mutation.Mutations;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class FrameSplitterTest {
    /** Returns what the splitter passes on if the bytes arrive in pieces of the given length. */
    private static String split(String frames, int pieceBytes) {
        EmbeddedChannel channel = new EmbeddedChannel(new FrameSplitter());
        byte[] bytes = Mutations.bytes(frames);
        for (int at = 0; at < bytes.length; at += pieceBytes) {
            channel.writeInbound(Unpooled.wrappedBuffer(bytes, at, Math.min(pieceBytes, bytes.length - at)));
        }
        StringBuilder passed = new StringBuilder();
        for (ByteBuf piece = channel.readInbound(); piece != null; piece = channel.readInbound()) {
            passed.append(piece.toString(StandardCharsets.ISO_8859_1));
            piece.release();
        }
        channel.finishAndReleaseAll();
        return passed.toString();
    }

    @Test
    void splitsMutatedFramesAlikeInPiecesOfAnyLength() {
        Mutations mutations = new Mutations(
                IOException.class, // never thrown
                frames -> assertThat(split(frames, 3)).isEqualTo(split(frames, 1 << 20)));

        mutations.checkMutationsOf("\201\202maskab\211\0", "\2\176\0\1a\200\377\0\0\0\0\0\1\0\0maskabc");
    }
}
