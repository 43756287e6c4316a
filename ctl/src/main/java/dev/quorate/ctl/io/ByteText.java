/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import dev.quorate.api.bytes.Bytes;
import java.nio.charset.StandardCharsets;
import org.apiguardian.api.API;

/**
 * Strings with one character per byte.
 *
 * <p>Arguments and input lines contain keys and values, which may be any bytes, but they are parsed like text. In this
 * form no byte is lost, whatever the locale. Such strings are called raw.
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

    private static boolean isAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) >= 0x80) {
                return false;
            }
        }
        return true;
    }
}
