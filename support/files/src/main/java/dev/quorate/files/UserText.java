/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.files;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.apiguardian.api.API;

/**
 * Reader of a text file as editors and shells save it: in UTF-8, UTF-16 or UTF-32, with or without a byte order mark.
 *
 * <p>Each CRLF and CR is returned as LF. A byte order mark is dropped at the start of each line, because files get
 * concatenated. Malformed bytes are never replaced. Not thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class UserText extends Reader {
    private static final int CAPACITY = 8192;
    private static final char BYTE_ORDER_MARK = '\ufeff';

    private final InputStream in;
    private final CharsetDecoder decoder;
    private final ByteBuffer bytes = ByteBuffer.allocate(CAPACITY);
    private final CharBuffer decoded = CharBuffer.allocate(CAPACITY).flip();
    private boolean ended;
    private char previous = '\n';
    private long line = 1;

    /** Thrown for bytes that are not valid in the encoding of the file. The message names the line and the remedy. */
    public static final class MalformedException extends IOException {
        private static final long serialVersionUID = 1L;

        private MalformedException(String message) {
            super(message);
        }
    }

    /** Reads the first bytes of a stream to detect its encoding. */
    public UserText(InputStream in) throws IOException {
        byte[] start = in.readNBytes(4);
        this.in = in;
        this.decoder = encoding(HexFormat.of().formatHex(start)).newDecoder();
        bytes.put(start).flip();
    }

    /** Returns the text of a whole file's content. */
    public static String textOf(byte[] content) throws IOException {
        StringWriter text = new StringWriter();
        new UserText(new ByteArrayInputStream(content)).transferTo(text);
        return text.toString();
    }

    /**
     * Without a byte order mark, the zero bytes of a first character in ASCII decide. Source: YAML 1.2, section 5.2.
     */
    private static Charset encoding(String start) {
        if (start.matches("0000feff|000000..")) {
            return Charset.forName("UTF-32BE");
        } else if (start.matches("fffe0000|..000000")) {
            return Charset.forName("UTF-32LE");
        } else if (start.matches("(feff|00..).*")) {
            return StandardCharsets.UTF_16BE;
        } else if (start.matches("(fffe|..00).*")) {
            return StandardCharsets.UTF_16LE;
        }
        return StandardCharsets.UTF_8;
    }

    /** Returns whether the text that was read so far is empty or ends with a line end. */
    public boolean isAtLineStart() {
        return previous == '\n' || previous == '\r';
    }

    @Override
    public int read(char[] target, int offset, int length) throws IOException {
        int count = 0;
        while (count < length && (decoded.hasRemaining() || decode())) {
            char next = decoded.get();
            if (next == BYTE_ORDER_MARK && isAtLineStart()) {
                continue;
            }
            if (next == '\r' || (next == '\n' && previous != '\r')) {
                target[offset + count++] = '\n';
                line++;
            } else if (next != '\n') {
                target[offset + count++] = next;
            }
            previous = next;
        }
        return count == 0 && length > 0 ? -1 : count;
    }

    /** Decodes more characters. Fails only when all characters before the fault were read, so the line is exact. */
    private boolean decode() throws IOException {
        while (true) {
            boolean malformed = decoder.decode(bytes, decoded.clear(), ended).isError();
            if (decoded.flip().hasRemaining()) {
                return true;
            } else if (malformed) {
                throw new MalformedException("line " + line + ": the byte 0x"
                        + HexFormat.of().toHexDigits(bytes.get(bytes.position())) + " is not valid "
                        + decoder.charset() + (ended ? ": the file is cut short, or" : ": the file")
                        + " has another encoding; save it as UTF-8");
            } else if (ended) {
                return false;
            }
            bytes.compact();
            int count = in.read(bytes.array(), bytes.position(), bytes.remaining());
            ended = count < 0;
            bytes.position(bytes.position() + Math.max(0, count)).flip();
        }
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
