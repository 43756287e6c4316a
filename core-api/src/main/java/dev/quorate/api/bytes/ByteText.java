/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.bytes;

import java.nio.charset.StandardCharsets;
import org.apiguardian.api.API;

/**
 * Strings with one character per byte.
 *
 * <p>Arguments, input lines and the paths of a v2 store may be any bytes, but they are parsed like text. In this form
 * no byte is lost, whatever the locale, and the natural order is the byte order. Such strings are called raw.
 */
@API(status = API.Status.INTERNAL)
public final class ByteText {
    private ByteText() {}

    /**
     * Returns the bytes of a raw string.
     *
     * @param raw string with characters up to 255
     * @return one byte per character
     */
    public static Bytes bytes(String raw) {
        return Bytes.wrap(raw.getBytes(StandardCharsets.ISO_8859_1));
    }

    /**
     * Returns the raw string of some bytes.
     *
     * @return one character per byte
     */
    public static String raw(Bytes bytes) {
        return new String(bytes.sharedArray(), bytes.sharedOffset(), bytes.length(), StandardCharsets.ISO_8859_1);
    }

    /**
     * Decodes a raw string that contains UTF-8.
     *
     * @return the text; malformed sequences are replaced by the replacement character
     */
    public static String decode(String raw) {
        return isAscii(raw) ? raw : new String(raw.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    /** Encodes text in UTF-8 as a raw string. */
    public static String encode(String text) {
        return isAscii(text) ? text : new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    }

    /** Returns the bytes of a raw string, made {@linkplain #validUtf8(Bytes) valid}. */
    public static Bytes validUtf8(String raw) {
        return validUtf8(bytes(raw));
    }

    /**
     * Replaces each byte that is not part of a valid UTF-8 sequence by U+FFFD. etcd does this to all v2 data that it
     * writes as JSON: in responses, in snapshots, and when its {@code etcdctl migrate} copies them.
     *
     * @return the same object if they are valid UTF-8
     */
    public static Bytes validUtf8(Bytes bytes) {
        String lossless = LosslessUtf8.decode(bytes);
        StringBuilder text = null;
        for (int i = 0; i < lossless.length(); i++) {
            if (LosslessUtf8.isRawByte(lossless, i)) {
                text = text == null ? new StringBuilder(lossless) : text;
                text.setCharAt(i, '\uFFFD');
            }
        }
        return text == null ? bytes : Bytes.utf8(text.toString());
    }

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) >= 0x80) {
                return false;
            }
        }
        return true;
    }
}
