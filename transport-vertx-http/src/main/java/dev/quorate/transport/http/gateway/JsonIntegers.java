/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.gateway;

import java.math.BigInteger;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses integers that may be written with a fraction and an exponent, in linear time. {@code BigDecimal} needs
 * quadratic time, so digits and exponent are checked before the conversion.
 */
final class JsonIntegers {
    /** Digits of the largest 64-bit integer. */
    private static final int DIGITS_MAX = 20;

    /** A number that is not followed by a character of a longer word. */
    private static final Pattern NUMBER =
            Pattern.compile("(-?)(0|[1-9][0-9]*+)(?:\\.([0-9]++))?(?:[eE]([-+]?[0-9]++))?(?![-+._a-zA-Z0-9])");

    private JsonIntegers() {}

    /** Returns the number at the start of a text; null if it is not an integer of at most 20 digits. */
    static @Nullable BigInteger parse(String text) {
        Matcher number = NUMBER.matcher(text);
        if (!number.lookingAt()) {
            return null;
        }
        String whole = number.group(2);
        String digits = whole + Objects.requireNonNullElse(number.group(3), "");
        int first = 0;
        while (first < digits.length() && digits.charAt(first) == '0') {
            first++;
        }
        if (first == digits.length()) {
            return BigInteger.ZERO;
        }
        int end = digits.length();
        while (digits.charAt(end - 1) == '0') {
            end--;
        }
        long point; // index of the decimal point in the digits
        try {
            point = (long) whole.length() + Integer.parseInt(Objects.requireNonNullElse(number.group(4), "0"));
        } catch (NumberFormatException e) { // the exponent is out of range
            return null;
        }
        if (point < end || point - first > DIGITS_MAX) {
            return null;
        }
        return new BigInteger(number.group(1) + digits.substring(first, end) + "0".repeat((int) point - end));
    }
}
