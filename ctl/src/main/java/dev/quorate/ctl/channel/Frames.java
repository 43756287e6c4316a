/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import java.io.ByteArrayOutputStream;

/** Frames of HTTP/2 that wait to be written. */
final class Frames extends ByteArrayOutputStream {
    static final int DATA = 0;
    static final int HEADERS = 1;
    static final int RST_STREAM = 3;
    static final int SETTINGS = 4;
    static final int PING = 6;
    static final int GOAWAY = 7;
    static final int WINDOW_UPDATE = 8;
    static final int CONTINUATION = 9;

    static final int END_STREAM = 1;
    static final int ACK = 1;
    static final int END_HEADERS = 4;

    static final int LENGTH_MAX = 16384;

    /** Starts a frame, whose payload must follow. */
    Frames head(int type, int flags, int stream, int length) {
        number(length << 8 | type).write(flags);
        return number(stream);
    }

    Frames number(int value) {
        for (int shift = 24; shift >= 0; shift -= 8) {
            write(value >> shift);
        }
        return this;
    }

    Frames setting(int id, int value) {
        write(0);
        write(id);
        return number(value);
    }

    void headers(int stream, byte[] block) {
        for (int at = 0; at < block.length; at += LENGTH_MAX) {
            int length = Math.min(LENGTH_MAX, block.length - at);
            head(at == 0 ? HEADERS : CONTINUATION, at + length == block.length ? END_HEADERS : 0, stream, length)
                    .write(block, at, length);
        }
    }
}
