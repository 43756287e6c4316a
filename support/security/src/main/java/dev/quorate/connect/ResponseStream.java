/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.connect;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;

/** An HTTP/1 response. The constructor reads its head, and the stream is its body. Not thread-safe. */
final class ResponseStream extends InputStream {
    static final int HEAD_BYTES_MAX = 64 * 1024;
    private static final long UNTIL_CLOSED = -1;

    final int status;

    /** First value of each header; names are compared without regard to case. */
    final Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    private final InputStream in;
    private final boolean persistent;
    private boolean moreChunks;
    private boolean afterChunk;

    /** Unread bytes of the body, or of its current chunk. */
    private long remaining;

    private int lineBytesLeft = HEAD_BYTES_MAX;

    ResponseStream(InputStream in) throws IOException {
        this.in = in;
        String first;
        do {
            first = line();
            if (!first.matches("HTTP/1\\.[01] [1-9][0-9]{2}( .*)?")) {
                throw new IOException("the response is not HTTP/1");
            }
            readHeaders();
        } while (first.charAt(9) == '1'); // informational
        status = Integer.parseInt(first.substring(9, 12));
        persistent = first.startsWith("HTTP/1.1") && !"close".equalsIgnoreCase(headers.get("Connection"));
        if (status == 204 || status == 304) {
            return;
        }
        String encoding = headers.get("Transfer-Encoding");
        String length = headers.get("Content-Length");
        if (encoding == null) {
            remaining = length == null ? UNTIL_CLOSED : number(length, 10);
        } else if (encoding.equalsIgnoreCase("chunked")) {
            moreChunks = true;
        } else {
            throw new IOException("the response has an unsupported transfer encoding");
        }
    }

    private void readHeaders() throws IOException {
        headers.clear();
        for (String line = line(); !line.isEmpty(); line = line()) {
            int colon = line.indexOf(':');
            if (colon <= 0) {
                throw new IOException("the response has a malformed header");
            }
            headers.putIfAbsent(
                    line.substring(0, colon), line.substring(colon + 1).strip());
        }
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        while (lineBytesLeft-- > 0) {
            int next = in.read();
            if (next < 0) {
                throw truncated();
            }
            if (next == '\n') {
                return line.toString().stripTrailing();
            }
            line.append((char) next);
        }
        throw new IOException("the headers of the response have more than " + HEAD_BYTES_MAX + " bytes");
    }

    private static long number(String text, int radix) throws IOException {
        if (!text.matches(radix == 10 ? "[0-9]{1,15}" : "[0-9a-fA-F]{1,15}")) {
            throw new IOException("the response has a malformed length");
        }
        return Long.parseLong(text, radix);
    }

    private static EOFException truncated() {
        return new EOFException("the server closed the connection before the end of its response");
    }

    private void nextChunk() throws IOException {
        lineBytesLeft = HEAD_BYTES_MAX;
        if (afterChunk && !line().isEmpty()) {
            throw new IOException("the response has a malformed chunk");
        }
        afterChunk = true;
        remaining = number(line().split(";", 2)[0].strip(), 16);
        moreChunks = remaining > 0;
        boolean inTrailers = !moreChunks;
        while (inTrailers) {
            inTrailers = !line().isEmpty();
        }
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (remaining == UNTIL_CLOSED) {
            return in.read(target, offset, length);
        }
        if (remaining == 0 && moreChunks) {
            nextChunk();
        }
        if (remaining == 0) {
            return -1;
        }
        int count = in.read(target, offset, (int) Math.min(length, remaining));
        if (count < 0) {
            throw truncated();
        }
        remaining -= count;
        return count;
    }

    /** Skips a short rest of the body, and returns whether the connection can carry another request. */
    boolean finish() throws IOException {
        return persistent && remaining != UNTIL_CLOSED && readNBytes(64).length < 64;
    }
}
