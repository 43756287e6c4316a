/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.mutation.Mutations;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class PageRequestTest {
    @Test
    void statesTheLengthOfABodyOrSendsItInChunks() {
        Http2Headers headers =
                new DefaultHttp2Headers().method("POST").path("/a?b").authority("c");

        assertThat(head(headers, false)).isEqualTo("POST /a?b HTTP/1.1\r\nhost: c\r\n\r\n");
        assertThat(head(headers, true)).endsWith("host: c\r\ntransfer-encoding: chunked\r\n\r\n");
        assertThat(head(headers.add("content-length", "2"), true)).endsWith("host: c\r\ncontent-length: 2\r\n\r\n");
    }

    private static String head(Http2Headers headers, boolean hasBody) {
        return Objects.requireNonNull(PageRequest.of(headers, hasBody)).head().toString(StandardCharsets.ISO_8859_1);
    }

    @Test
    void letsNoFieldAddALineOrAWord() {
        new Mutations(IOException.class, PageRequestTest::translate)
                .checkMutationsOf("GET|/health?a=b|localhost:2379|origin|a b", "PUT|/||a|b");
    }

    /** Takes method, path, authority, and the name and value of a header. */
    private static void translate(String input) throws IOException {
        String[] fields = Arrays.copyOf((input + "||||").split("\\|", -1), 5);
        Http2Headers headers =
                new DefaultHttp2Headers(false).method(fields[0]).path(fields[1]).authority(fields[2]);
        PageRequest request = PageRequest.of(headers.add(fields[3], fields[4]), false);
        if (request == null) {
            throw new IOException("malformed");
        }
        assertThat(request.head().toString(StandardCharsets.ISO_8859_1))
                .matches("[!-~]+ [^\\x00- ]+ HTTP/1\\.1\r\n([!-9;-~]+: [^\r\n\\x00]*\r\n){1,2}\r\n");
    }
}
