/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.bytes;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import org.apiguardian.api.API;

/**
 * Converts any bytes to a string and back, for names that are usually UTF-8 but need not be. A byte that is not part of
 * a valid sequence becomes an unpaired surrogate from U+DC80 to U+DCFF, which valid text never contains.
 */
@API(status = API.Status.INTERNAL)
public final class LosslessUtf8 {
    private static final int RAW_BYTES = 0xDC00;

    private LosslessUtf8() {}

    /** Returns a string that differs for all different bytes. */
    public static String decode(Bytes bytes) {
        String valid = bytes.toUtf8();
        if (valid.indexOf('\uFFFD') < 0) {
            return valid;
        }
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer in = ByteBuffer.wrap(bytes.sharedArray(), bytes.sharedOffset(), bytes.length());
        CharBuffer text = CharBuffer.allocate(bytes.length());
        while (decoder.decode(in, text, true).isError()) {
            text.put((char) (RAW_BYTES + Byte.toUnsignedInt(in.get())));
        }
        return text.flip().toString();
    }

    /** Returns the bytes from which a string was decoded. */
    public static Bytes encode(String text) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int start = 0;
        for (int i = 0; i < text.length(); i++) {
            if (isRawByte(text, i)) {
                bytes.writeBytes(text.substring(start, i).getBytes(StandardCharsets.UTF_8));
                bytes.write(text.charAt(i) - RAW_BYTES);
                start = i + 1;
            }
        }
        Bytes rest = Bytes.utf8(text.substring(start));
        return start == 0 ? rest : Bytes.wrap(bytes.toByteArray()).concat(rest);
    }

    /** Returns whether a character stands for a byte that is not UTF-8. That byte is its lower half. */
    public static boolean isRawByte(String text, int index) {
        char c = text.charAt(index);
        return c >= RAW_BYTES + 0x80
                && c <= RAW_BYTES + 0xFF
                && (index == 0 || !Character.isHighSurrogate(text.charAt(index - 1)));
    }
}
