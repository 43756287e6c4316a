/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.text;

import dev.quorate.api.platform.GoText;
import java.math.BigInteger;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** Integers. Error messages are those of Go's {@code strconv}. */
@API(status = API.Status.INTERNAL)
public final class Numbers {
    private static final String[] SIZES = {"B", "kB", "MB", "GB", "TB", "PB", "EB"};

    private Numbers() {}

    /**
     * Parses a signed integer of 64 bits.
     *
     * @param base 10, 16, or 0 for a literal of Go such as {@code 0x10}
     * @throws IllegalArgumentException if it is malformed or out of range; the message has the text of Go
     */
    public static long signed(String text, int base) {
        return parse("ParseInt", text, GoText.integer(text, base), Long.SIZE - 1);
    }

    /**
     * Parses an unsigned integer of 64 bits.
     *
     * @param base 10, 16, or 0 for a literal of Go
     * @throws IllegalArgumentException if it is malformed or out of range; the message has the text of Go
     */
    public static long unsigned(String text, int base) {
        boolean signed = text.startsWith("-") || text.startsWith("+");
        return parse("ParseUint", text, signed ? null : GoText.integer(text, base), Long.SIZE);
    }

    private static long parse(String function, String text, @Nullable BigInteger number, int bitsMax) {
        if (number == null || number.bitLength() > bitsMax) {
            throw new IllegalArgumentException("strconv." + function + ": parsing " + Quoted.of(text) + ": "
                    + (number == null ? "invalid syntax" : "value out of range"));
        }
        return number.longValue();
    }

    /**
     * Writes an id as 16 hexadecimal digits.
     *
     * @return the digits, with leading zeros
     */
    public static String hex16(long id) {
        String digits = Long.toHexString(id);
        return "0".repeat(16 - digits.length()) + digits;
    }

    /**
     * Writes a number of bytes with a decimal unit.
     *
     * @param bytes the number, at least 0
     * @return text such as {@code 20 kB} or {@code 2.1 GB}
     */
    public static String size(long bytes) {
        if (bytes < 10) {
            return bytes + " B";
        }
        int unit = 0;
        double value = bytes;
        while (value >= 1000 && unit < SIZES.length - 1) {
            value /= 1000;
            unit++;
        }
        long tenths = (long) Math.floor(value * 10 + 0.5);
        String number =
                tenths >= 100 ? String.valueOf((long) Math.rint(tenths / 10.0)) : tenths / 10 + "." + tenths % 10;
        return number + " " + SIZES[unit];
    }
}
