/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.seed.TestSeed;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The header compression, against that of Netty. */
class HpackTest {
    @Test
    void decodesWhatNettyEncodesWithoutATable() throws Http2Exception, IOException {
        long seed = TestSeed.VALUE;
        Random random = new Random(seed);
        for (int i = 0; i < 500; i++) {
            DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder((name, value) -> false, false, 16, 0);
            encoder.maxHeaderTableSize(0);
            Map<String, String> expected = new HashMap<>();
            Http2Headers headers = new DefaultHttp2Headers();
            headers.status("200");
            expected.put(":status", "200");
            for (int count = random.nextInt(4); count >= 0; count--) {
                String name = "grpc-" + (char) ('a' + count);
                String value = text(random, random.nextInt(60));
                headers.add(name, value);
                expected.put(name, value);
            }
            ByteBuf block = Unpooled.buffer();
            encoder.encodeHeaders(1, headers, block);
            assertThat(Hpack.decode(ByteBufUtil.getBytes(block)))
                    .as("seed %s, run %s", seed, i)
                    .isEqualTo(expected);
        }
    }

    private static String text(Random random, int length) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < length; i++) {
            text.append((char) (' ' + random.nextInt(95)));
        }
        return text.toString().strip();
    }

    @Test
    void writesRequestsThatNettyDecodes() throws Http2Exception {
        String token = "x".repeat(300);
        byte[] block = Hpack.request(true, "host:1", "/etcdserverpb.KV/Put", Map.of("token", token));
        Http2Headers headers = new DefaultHttp2HeadersDecoder().decodeHeaders(1, Unpooled.wrappedBuffer(block));
        assertThat(headers.method()).hasToString("POST");
        assertThat(headers.scheme()).hasToString("https");
        assertThat(headers.path()).hasToString("/etcdserverpb.KV/Put");
        assertThat(headers.authority()).hasToString("host:1");
        assertThat(headers.get("token")).hasToString(token);
        assertThat(headers.get("content-type")).hasToString("application/grpc");
    }

    @Test
    void refusesMalformedBlocksWithOneKindOfException() throws Http2Exception {
        assertThatThrownBy(() -> Hpack.decode(new byte[] {(byte) 0xFE})).isInstanceOf(IOException.class);
        DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder((name, value) -> false, false, 16, 0);
        encoder.maxHeaderTableSize(0);
        ByteBuf huffman = Unpooled.buffer();
        encoder.encodeHeaders(1, new DefaultHttp2Headers().status("200").add("grpc-message", "no leader"), huffman);

        new Mutations(IOException.class, block -> Hpack.decode(Mutations.bytes(block)))
                .checkMutationsOf(Mutations.input(ByteBufUtil.getBytes(huffman)), "\210\0\13grpc-status\0010");
    }
}
