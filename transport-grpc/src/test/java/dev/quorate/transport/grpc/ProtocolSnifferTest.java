/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.mutation.Mutations;
import dev.quorate.transport.grpc.ProtocolSniffer.Protocol;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class ProtocolSnifferTest {
    private static final int END_HEADERS = 0x4;
    private static final int PADDED = 0x8;
    private static final int PRIORITY = 0x20;
    private static final ByteBuf NOTHING = Unpooled.EMPTY_BUFFER;

    private final ByteBuf sent = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());

    private void frame(int type, int flags, ByteBuf body) {
        sent.writeMedium(body.readableBytes()).writeByte(type).writeByte(flags).writeInt(1);
        sent.writeBytes(body.slice());
    }

    private static ByteBuf headers(String contentType) throws Http2Exception {
        Http2Headers headers =
                new DefaultHttp2Headers().method("POST").path("/x").add("content-type", contentType);
        ByteBuf block = Unpooled.buffer();
        new DefaultHttp2HeadersEncoder().encodeHeaders(1, headers, block);
        return block;
    }

    @Test
    void detectsTheProtocolByTheContentTypeOfTheFirstRequest() throws Http2Exception {
        frame(Http2FrameTypes.SETTINGS, 0, NOTHING);
        frame(Http2FrameTypes.WINDOW_UPDATE, 0, Unpooled.copyInt(1));
        assertThat(ProtocolSniffer.detect(sent)).isEqualTo(Protocol.UNKNOWN);
        ByteBuf before = sent.copy();
        frame(Http2FrameTypes.HEADERS, END_HEADERS, headers("application/grpc+proto"));
        assertThat(ProtocolSniffer.detect(sent)).isEqualTo(Protocol.GRPC);
        sent.clear().writeBytes(before.slice());
        frame(Http2FrameTypes.HEADERS, END_HEADERS, headers("application/json"));
        assertThat(ProtocolSniffer.detect(sent)).isEqualTo(Protocol.HTTP);
    }

    @Test
    void needsTheCompleteHeadersOfTheFirstRequest() throws Http2Exception {
        frame(Http2FrameTypes.SETTINGS, 0, NOTHING);
        frame(Http2FrameTypes.HEADERS, END_HEADERS, headers("text/plain"));
        for (int length = 0; length < sent.readableBytes(); length++) {
            assertThat(ProtocolSniffer.detect(sent.slice(0, length)))
                    .as("%d bytes", length)
                    .isEqualTo(Protocol.UNKNOWN);
        }
        assertThat(ProtocolSniffer.detect(sent)).isEqualTo(Protocol.HTTP);
    }

    @Test
    void skipsPaddingAndPriority() throws Http2Exception {
        ByteBuf body = Unpooled.buffer().writeByte(3).writeZero(5);
        body.writeBytes(headers("text/plain")).writeZero(3);
        frame(Http2FrameTypes.HEADERS, END_HEADERS | PADDED | PRIORITY, body);
        assertThat(ProtocolSniffer.detect(sent)).isEqualTo(Protocol.HTTP);
    }

    @Test
    void detectsUnusualConnectionsAsGrpc() throws Http2Exception {
        ByteBuf preface = sent.copy();
        frame(Http2FrameTypes.PING, 0, Unpooled.copyLong(1));
        assertThat(ProtocolSniffer.detect(sent)).as("a ping").isEqualTo(Protocol.GRPC);
        sent.clear().writeBytes(preface.slice());
        frame(Http2FrameTypes.HEADERS, 0, headers("text/plain"));
        assertThat(ProtocolSniffer.detect(sent)).as("continued headers").isEqualTo(Protocol.GRPC);
        sent.clear().writeBytes(preface.slice());
        frame(Http2FrameTypes.HEADERS, END_HEADERS, Unpooled.wrappedBuffer(new byte[] {-1, -1, -1, -1, -1, -1}));
        assertThat(ProtocolSniffer.detect(sent)).as("invalid headers").isEqualTo(Protocol.GRPC);
        sent.clear().writeBytes(preface.slice()).writeMedium(1 << 20).writeZero(6);
        assertThat(ProtocolSniffer.detect(sent)).as("too large a frame").isEqualTo(Protocol.GRPC);
    }

    @Test
    void stopsWaitingForARequestAfterManyOtherFrames() {
        for (int i = 0; i < 10_000; i++) {
            frame(Http2FrameTypes.SETTINGS, 0, NOTHING);
        }

        assertThat(ProtocolSniffer.detect(sent)).isEqualTo(Protocol.GRPC);
    }

    @Test
    void leavesAPaddedFrameWithoutContentToGrpc() {
        frame(Http2FrameTypes.HEADERS, END_HEADERS | PADDED, NOTHING);

        assertThat(ProtocolSniffer.detect(sent)).isEqualTo(Protocol.GRPC);
    }

    @Test
    @Timeout(60)
    void throwsNothingForMutationsAndLongInputs() throws Http2Exception {
        String preface = sent.toString(StandardCharsets.ISO_8859_1);
        frame(Http2FrameTypes.SETTINGS, 0, NOTHING);
        String settings = sent.toString(StandardCharsets.ISO_8859_1).substring(preface.length());
        ByteBuf padded = Unpooled.buffer()
                .writeByte(3)
                .writeZero(5)
                .writeBytes(headers("text/plain"))
                .writeZero(3);
        frame(Http2FrameTypes.HEADERS, END_HEADERS | PADDED | PRIORITY, padded);
        Mutations mutations = new Mutations(
                IOException.class, // never thrown
                input -> ProtocolSniffer.detect(Unpooled.wrappedBuffer(Mutations.bytes(preface + input))));

        mutations.checkMutationsOf(sent.toString(StandardCharsets.ISO_8859_1).substring(preface.length()));
        assertThat(mutations.checkLargest(1 << 20, "", settings, "")).isTrue();
        // A frame of 16 KiB that repeats one indexed header
        assertThat(mutations.checkLargest(9 + 16_384, "\0\100\0\1\4\0\0\0\1", "\220", ""))
                .isTrue();
    }
}
