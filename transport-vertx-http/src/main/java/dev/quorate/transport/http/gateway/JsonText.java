/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.JsonWriter;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** JSON that is written piece by piece. Not thread-safe. */
final class JsonText {
    private final ByteArrayOutputStream out;

    /**
     * Creates an empty text.
     *
     * @param capacity expected length in bytes
     */
    JsonText(int capacity) {
        out = new ByteArrayOutputStream(capacity);
    }

    /** Returns the number of bytes that {@link #take} would return. */
    int length() {
        return out.size();
    }

    /** Returns the bytes written since the last call. */
    Bytes take() {
        Bytes piece = Bytes.wrap(out.toByteArray());
        out.reset();
        return piece;
    }

    /** Writes syntax, a name or a number as it is. */
    JsonText raw(String ascii) {
        byte[] bytes = ascii.getBytes(StandardCharsets.US_ASCII);
        out.write(bytes, 0, bytes.length);
        return this;
    }

    /** Writes a string in base64. */
    JsonText base64(Bytes content) {
        return raw("\"").base64Part(content).raw("\"");
    }

    /** Writes a part of a string in base64. The length of each part but the last must be a multiple of three. */
    JsonText base64Part(Bytes content) {
        ByteBuffer source = ByteBuffer.wrap(content.sharedArray(), content.sharedOffset(), content.length());
        ByteBuffer encoded = Base64.getEncoder().encode(source);
        out.write(encoded.array(), encoded.arrayOffset(), encoded.limit());
        return this;
    }

    /** Writes a string. */
    JsonText string(Bytes utf8) {
        StringBuilder quoted = new StringBuilder(utf8.length() + 2);
        JsonWriter.quote(quoted, utf8.toUtf8(), JsonWriter.Escapes.MINIMAL);
        out.writeBytes(quoted.toString().getBytes(StandardCharsets.UTF_8));
        return this;
    }
}
