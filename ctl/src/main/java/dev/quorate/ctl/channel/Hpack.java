/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * Header compression of HTTP/2 without a dynamic table.
 *
 * <p>The connection announces a table of size 0, so that the server sends no references to earlier headers. Requests
 * are written as literals without Huffman codes. Source: RFC 7541.
 */
final class Hpack {
    /** Index of {@code :method POST} in the static table. */
    private static final int METHOD_POST = 3;

    private static final int SCHEME_HTTP = 6;
    private static final int SCHEME_HTTPS = 7;
    private static final int STATIC_LENGTH = 61;
    private static final int SYMBOLS = 256;
    private static final int CODE_BITS_MAX = 30;

    /**
     * Bits of the Huffman code of each byte: letter {@code A} stands for 0. Codes are assigned by length, then byte.
     */
    private static final String CODE_LENGTHS =
            "NX]]]]]]]Y_]]_]]]]]]]]_]]]]]]]]]GKKMNGILKKILIGGGFFFGGGGGGGHIPGMKNGHHHHHHHHHHHHHHHHHHHH"
                    + "HHIHINTNOGPFGFGFGGGFHHGGGFGHGFFGHHHHHPLON]UWUUWWWXWXXXXXYXYYWXYXXXXVWXWXXYWVUWWXXVXWWY"
                    + "VWXXVVWVXWXXUWWWXWWX[[UTWXWZ[[[\\\\[YZTV[\\\\[\\YVV[[]\\\\\\UYUVWVVXWWZZYY[X[\\[[\\\\\\\\\\]\\\\\\\\\\[_";

    private Hpack() {}

    /** Writes the headers of a gRPC request. */
    static byte[] request(boolean tls, String authority, String path, Map<String, String> metadata) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(256);
        out.write(0x80 | METHOD_POST);
        out.write(0x80 | (tls ? SCHEME_HTTPS : SCHEME_HTTP));
        literal(out, ":path", path);
        literal(out, ":authority", authority);
        literal(out, "content-type", "application/grpc");
        literal(out, "te", "trailers");
        metadata.forEach((name, value) -> literal(out, name, value));
        return out.toByteArray();
    }

    private static void literal(ByteArrayOutputStream out, String name, String value) {
        out.write(name.equals("token") ? 0x10 : 0); // literal name; 0x10: proxies must not put it into a table either
        string(out, name);
        string(out, value);
    }

    private static void string(ByteArrayOutputStream out, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        int rest = bytes.length;
        if (rest < 0x7F) {
            out.write(rest);
        } else {
            out.write(0x7F);
            rest -= 0x7F;
            while (rest >= 0x80) {
                out.write((rest & 0x7F) | 0x80);
                rest >>>= 7;
            }
            out.write(rest);
        }
        out.writeBytes(bytes);
    }

    /**
     * Decodes the headers of a response.
     *
     * @throws IOException if the block is malformed or refers to a dynamic table
     */
    static Map<String, String> decode(byte[] block) throws IOException {
        Reader reader = new Reader(block);
        Map<String, String> headers = new HashMap<>();
        while (reader.position < block.length) {
            int first = block[reader.position] & 0xFF;
            if (first >= 0x80) {
                indexed(reader.number(7), headers);
            } else if (first >= 0x40) {
                reader.pair(reader.number(6), headers);
            } else if (first >= 0x20) {
                reader.number(5); // size of the dynamic table
            } else {
                reader.pair(reader.number(4), headers);
            }
        }
        return headers;
    }

    /** Of the complete pairs in the static table, responses use only those of the status. */
    private static void indexed(int index, Map<String, String> headers) throws IOException {
        String status = switch (index) {
            case 8 -> "200";
            case 9 -> "204";
            case 10 -> "206";
            case 11 -> "304";
            case 12 -> "400";
            case 13 -> "404";
            case 14 -> "500";
            default -> "";
        };
        if (!status.isEmpty()) {
            headers.put(":status", status);
        } else if (index == 0 || index > STATIC_LENGTH) {
            throw new IOException("header refers to entry " + index + " of a table that does not exist");
        }
    }

    /** Returns the name of an entry. Names that the client does not read are replaced by the index. */
    private static String name(int index) throws IOException {
        if (index > STATIC_LENGTH) {
            throw new IOException("header refers to entry " + index + " of a table that does not exist");
        }
        return switch (index) {
            case 8, 9, 10, 11, 12, 13, 14 -> ":status";
            case 31 -> "content-type";
            default -> "static-" + index;
        };
    }

    private static final class Reader {
        private final byte[] block;
        private int position;

        Reader(byte[] block) {
            this.block = block;
        }

        int number(int prefixBits) throws IOException {
            int mask = (1 << prefixBits) - 1;
            int value = next() & mask;
            if (value < mask) {
                return value;
            }
            for (int shift = 0; shift < 28; shift += 7) {
                int part = next();
                value += (part & 0x7F) << shift;
                if (part < 0x80) {
                    return value;
                }
            }
            throw new IOException("number in a header is too large");
        }

        private int next() throws IOException {
            if (position >= block.length) {
                throw new IOException("header is truncated");
            }
            return block[position++] & 0xFF;
        }

        void pair(int nameIndex, Map<String, String> headers) throws IOException {
            String name = nameIndex == 0 ? string() : name(nameIndex);
            headers.put(name, string());
        }

        private String string() throws IOException {
            boolean coded = position < block.length && block[position] < 0;
            int length = number(7);
            if (length > block.length - position) {
                throw new IOException("header is truncated");
            }
            int start = position;
            position += length;
            byte[] text = coded ? decoded(start, length) : null;
            return text == null
                    ? new String(block, start, length, StandardCharsets.UTF_8)
                    : new String(text, StandardCharsets.UTF_8);
        }

        /** Decodes bit by bit. Responses have a few dozen coded bytes, for which building a table would take longer. */
        private byte[] decoded(int start, int length) throws IOException {
            ByteArrayOutputStream out = new ByteArrayOutputStream(length * 2);
            int code = 0;
            int bits = 0;
            for (int i = 0; i < length * 8; i++) {
                code = (code << 1) | ((block[start + i / 8] >> (7 - i % 8)) & 1);
                bits++;
                int symbol = symbol(code, bits);
                if (symbol >= 0) {
                    out.write(symbol);
                    code = 0;
                    bits = 0;
                } else if (bits > CODE_BITS_MAX) {
                    throw new IOException("header has an invalid Huffman code");
                }
            }
            if (bits > 7 || code != (1 << bits) - 1) {
                throw new IOException("header has invalid padding");
            }
            return out.toByteArray();
        }
    }

    /** Returns the byte with a code, or -1. */
    private static int symbol(int code, int bits) {
        int first = FIRST_CODES[bits];
        int index = code - first;
        if (index < 0) {
            return -1;
        }
        for (int symbol = 0; symbol < SYMBOLS; symbol++) {
            if (CODE_LENGTHS.charAt(symbol) - 'A' == bits && index-- == 0) {
                return symbol;
            }
        }
        return -1;
    }

    private static final int[] FIRST_CODES = firstCodes();

    private static int[] firstCodes() {
        int[] counts = new int[CODE_BITS_MAX + 2];
        for (int i = 0; i < CODE_LENGTHS.length(); i++) {
            counts[CODE_LENGTHS.charAt(i) - 'A']++;
        }
        int[] first = new int[CODE_BITS_MAX + 2];
        for (int bits = 1; bits <= CODE_BITS_MAX; bits++) {
            first[bits + 1] = (first[bits] + counts[bits]) << 1;
        }
        return first;
    }
}
