/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.platform;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.apiguardian.api.API;

/**
 * Durations in the notation of Go, such as {@code 1h30m}, which the settings of etcd use. Error messages are those of
 * Go's package {@code time}.
 */
@API(status = API.Status.INTERNAL)
public final class DurationText {
    private static final long MICRO = 1_000;
    private static final long MILLI = 1_000_000;
    private static final long SECOND = 1_000_000_000;
    private static final long MINUTE = 60 * SECOND;
    private static final long HOUR = 60 * MINUTE;

    private static final int FRACTION_DIGITS_MAX = 18;

    private DurationText() {}

    /**
     * Parses a duration.
     *
     * @param text such as {@code 300ms}, {@code -1.5h} or {@code 2h45m}; only zero needs no unit
     * @return the duration, in whole nanoseconds
     * @throws IllegalArgumentException if the text is not a duration, or exceeds 292 years
     */
    public static Duration parse(String text) {
        return Duration.ofNanos(nanos(text));
    }

    /**
     * Parses a duration.
     *
     * @param text such as {@code 300ms}, {@code -1.5h} or {@code 2h45m}; only zero needs no unit
     * @return nanoseconds
     * @throws IllegalArgumentException if the text is not a duration, or exceeds 292 years
     */
    public static long nanos(String text) {
        boolean negative = text.startsWith("-");
        String body = negative || text.startsWith("+") ? text.substring(1) : text;
        if (body.equals("0")) {
            return 0;
        }
        long sum = 0; // accumulated as a negative number, so that Long.MIN_VALUE fits
        int start = 0;
        try {
            do {
                int point = endOfDigits(body, start);
                boolean hasPoint = point < body.length() && body.charAt(point) == '.';
                int unit = hasPoint ? endOfDigits(body, point + 1) : point;
                if (unit == start + (point == start && hasPoint ? 1 : 0)) {
                    throw new IllegalArgumentException("time: invalid duration " + quoted(text));
                }
                int next = endOfUnit(body, unit);
                long size = unitNanos(body.substring(unit, next), text);
                sum = Math.addExact(sum, Math.multiplyExact(negated(body, start, point), size));
                sum = Math.subtractExact(sum, hasPoint ? fraction(body.substring(point + 1, unit), size) : 0);
                start = next;
            } while (start < body.length());
            return negative ? sum : Math.negateExact(sum);
        } catch (ArithmeticException e) {
            throw new IllegalArgumentException("time: invalid duration " + quoted(text), e);
        }
    }

    private static int endOfDigits(String text, int start) {
        int end = start;
        while (end < text.length() && isDigit(text.charAt(end))) {
            end++;
        }
        return end;
    }

    private static int endOfUnit(String text, int start) {
        int end = start;
        while (end < text.length() && text.charAt(end) != '.' && !isDigit(text.charAt(end))) {
            end++;
        }
        return end;
    }

    private static boolean isDigit(char character) {
        return character >= '0' && character <= '9';
    }

    /** Parses an integer and returns it negated. */
    private static long negated(String text, int start, int end) {
        long number = 0;
        for (int i = start; i < end; i++) {
            number = Math.subtractExact(Math.multiplyExact(number, 10L), text.charAt(i) - '0');
        }
        return number;
    }

    /** Returns the nanoseconds after a decimal point, computed as Go does. */
    private static long fraction(String digits, long unitNanos) {
        String exact = digits.substring(0, Math.min(digits.length(), FRACTION_DIGITS_MAX));
        return exact.isEmpty() ? 0 : (long) (Long.parseLong(exact) * (unitNanos / Math.pow(10, exact.length())));
    }

    private static long unitNanos(String unit, String text) {
        return switch (unit) {
            case "ns" -> 1;
            case "us", "\u00b5s", "\u03bcs" -> MICRO;
            case "ms" -> MILLI;
            case "s" -> SECOND;
            case "m" -> MINUTE;
            case "h" -> HOUR;
            case "" -> throw new IllegalArgumentException("time: missing unit in duration " + quoted(text));
            default ->
                throw new IllegalArgumentException(
                        "time: unknown unit " + quoted(unit) + " in duration " + quoted(text));
        };
    }

    /** Quotes text for an error message. Bytes that are not printable ASCII are in hexadecimal. */
    private static String quoted(String text) {
        StringBuilder out = new StringBuilder("\"");
        for (byte next : text.getBytes(StandardCharsets.UTF_8)) {
            if (next < ' ') {
                out.append("\\x")
                        .append(Character.forDigit(next >> 4 & 0xF, 16))
                        .append(Character.forDigit(next & 0xF, 16));
            } else {
                out.append(next == '"' || next == '\\' ? "\\" : "").append((char) next);
            }
        }
        return out.append('"').toString();
    }

    /**
     * Formats a duration.
     *
     * @param duration the duration, at most 292 years
     * @return such as {@code 1m0s}, {@code 8.5s} or {@code 100ms}
     */
    public static String format(Duration duration) {
        return format(duration.toNanos());
    }

    /**
     * Formats a duration.
     *
     * @param nanos nanoseconds
     * @return such as {@code 1m0s}, {@code 8.5s} or {@code 100ms}
     */
    public static String format(long nanos) {
        String sign = nanos < 0 ? "-" : "";
        long size = Math.abs(nanos);
        if (size == 0) {
            return "0s";
        } else if (size < MICRO) {
            return sign + size + "ns";
        } else if (size < MILLI) {
            return sign + decimal(size, MICRO) + "\u00b5s";
        } else if (size < SECOND) {
            return sign + decimal(size, MILLI) + "ms";
        }
        String hours = size >= HOUR ? size / HOUR + "h" : "";
        String minutes = size >= MINUTE ? size / MINUTE % 60 + "m" : "";
        return sign + hours + minutes + decimal(size % MINUTE, SECOND) + "s";
    }

    private static String decimal(long nanos, long unit) {
        String digits = String.valueOf(unit + nanos % unit).substring(1);
        int end = digits.length();
        while (end > 0 && digits.charAt(end - 1) == '0') {
            end--;
        }
        return nanos / unit + (end == 0 ? "" : "." + digits.substring(0, end));
    }
}
