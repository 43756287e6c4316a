/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.IntConsumer;

/** Reads the frames of a server, and checks their lengths. */
final class FrameReader {
    /** The longest frame that a server may send. */
    static final int LENGTH_MAX = 512 << 10;

    private static final int PADDED = 8;
    private static final int PRIORITY = 0x20;
    private static final int HEADER_BLOCK_MAX = 1 << 20;

    private final DataInputStream in;
    private final IntConsumer onProgress;

    // The last frame. Its payload has no padding, and its length has. The next frame overwrites the payload.
    int type;
    int flags;
    int stream;
    int length;
    ByteBuffer payload = ByteBuffer.allocate(0);
    Map<String, String> headers = Map.of();

    /** @param onProgress gets the stream of a frame whenever a part of that has arrived */
    FrameReader(InputStream in, IntConsumer onProgress) {
        this.onProgress = onProgress;
        this.in = new DataInputStream(in);
    }

    /** Reads a frame. Headers are joined with their continuations. */
    void next() throws IOException {
        read();
        if (type == Frames.HEADERS) {
            int firstFlags = flags;
            int firstStream = stream;
            ByteArrayOutputStream block = new ByteArrayOutputStream(length);
            append(block);
            while ((flags & Frames.END_HEADERS) == 0) {
                read();
                if (type != Frames.CONTINUATION || stream != firstStream || block.size() + length > HEADER_BLOCK_MAX) {
                    throw new IOException("headers are malformed or too large");
                }
                append(block);
            }
            headers = Hpack.decode(block.toByteArray());
            type = Frames.HEADERS;
            flags = firstFlags;
        }
    }

    private void append(ByteArrayOutputStream block) {
        block.write(payload.array(), payload.arrayOffset() + payload.position(), payload.remaining());
    }

    private void read() throws IOException {
        int first = in.readInt();
        length = first >>> 8;
        type = first & 0xFF;
        flags = in.readUnsignedByte();
        stream = in.readInt() & Integer.MAX_VALUE;
        if (length > LENGTH_MAX) {
            throw new IOException("frame of " + length + " bytes is too large");
        }
        byte[] bytes = length <= payload.capacity() ? payload.array() : new byte[length];
        for (int filled = 0; filled < length; ) {
            int count = in.read(bytes, filled, length - filled);
            if (count < 0) {
                throw new EOFException();
            }
            filled += count;
            onProgress.accept(stream);
        }
        boolean padded = type <= Frames.HEADERS && (flags & PADDED) != 0;
        int start = (padded ? 1 : 0) + (type == Frames.HEADERS && (flags & PRIORITY) != 0 ? 5 : 0);
        int content = length - start - (padded && length > 0 ? bytes[0] & 0xFF : 0);
        int fixed = switch (type) {
            case Frames.RST_STREAM, Frames.WINDOW_UPDATE -> 4;
            case Frames.PING, Frames.GOAWAY -> 8;
            default -> 0;
        };
        if (content < fixed) {
            throw new IOException("frame of type " + type + " is too short: " + length + " bytes");
        }
        payload = ByteBuffer.wrap(bytes, start, content);
    }
}
