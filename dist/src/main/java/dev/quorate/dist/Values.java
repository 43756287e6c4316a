/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import dev.quorate.api.platform.DurationText;
import dev.quorate.api.url.MemberUrl;
import java.math.BigInteger;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the values of settings. Error messages are those of Go's flag package, where it has one. */
final class Values {
    private static final Pattern DECIMAL = Pattern.compile("0|[1-9](_?[0-9])*+");
    private static final Pattern HEXADECIMAL = Pattern.compile("0[xX](_?[0-9a-fA-F])++");
    private static final Pattern BINARY = Pattern.compile("0[bB](_?[01])++");
    private static final Pattern OCTAL = Pattern.compile("0[oO]?(_?[0-7])++");

    private Values() {}

    /** Checks the text of a setting. */
    static void check(Flag flag, String text) {
        String type = flag.type();
        if (type.startsWith("enum ") || type.startsWith("choice ")) {
            checkChoice(text, type.startsWith("choice "), type.substring(type.indexOf(' ') + 1));
            return;
        }
        switch (type) {
            case "bool" -> bool(text);
            case "uint" -> unsigned(text);
            case "uint32" -> unsigned32(text);
            case "int" -> number(text);
            case "duration" -> duration(text);
            case "urls" -> urls(text);
            case "origins" -> origins(text);
            case "gates" -> gates(text);
            default -> {}
        }
    }

    /** Checks that a value, or each element of a comma-separated list, is one of the known values. */
    private static void checkChoice(String text, boolean several, String choices) {
        List<String> known = List.of(choices.split("\\|"));
        for (String value : several ? text.split(",", -1) : new String[] {text}) {
            if (!known.contains(value)) {
                throw new IllegalArgumentException(several ? "invalid value \"" + value + "\"" : "invalid value");
            }
        }
    }

    static boolean bool(String text) {
        return switch (text) {
            case "true", "TRUE", "True", "t", "T", "1" -> true;
            case "false", "FALSE", "False", "f", "F", "0" -> false;
            default -> throw new IllegalArgumentException("parse error");
        };
    }

    static long number(String text) {
        BigInteger number = integer(text);
        if (number.bitLength() >= Long.SIZE) {
            throw new IllegalArgumentException("value out of range");
        }
        return number.longValue();
    }

    /** Returns {@link Long#MAX_VALUE} for numbers beyond it: no setting is as large. */
    static long unsigned(String text) {
        return unsigned(text, Long.SIZE).min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
    }

    private static BigInteger unsigned(String text, int bits) {
        if (text.startsWith("-") || text.startsWith("+")) {
            throw new IllegalArgumentException("parse error");
        }
        BigInteger number = integer(text);
        if (number.bitLength() > bits) {
            throw new IllegalArgumentException("value out of range");
        }
        return number;
    }

    private static BigInteger integer(String text) {
        BigInteger number = integerOrNull(text);
        if (number == null) {
            throw new IllegalArgumentException("parse error");
        }
        return number;
    }

    /** Reads an integer as a literal of Go, such as {@code 100}, {@code 0x64}, {@code 0144} or {@code 1_000}. */
    static @Nullable BigInteger integerOrNull(String text) {
        String digits = text.startsWith("-") || text.startsWith("+") ? text.substring(1) : text;
        BigInteger number;
        if (DECIMAL.matcher(digits).matches()) {
            number = new BigInteger(digits.replace("_", ""));
        } else if (HEXADECIMAL.matcher(digits).matches()) {
            number = new BigInteger(digits.substring(2).replace("_", ""), 16);
        } else if (BINARY.matcher(digits).matches()) {
            number = new BigInteger(digits.substring(2).replace("_", ""), 2);
        } else if (OCTAL.matcher(digits).matches()) {
            number = new BigInteger(digits.replaceAll("[_oO]", ""), 8);
        } else {
            return null;
        }
        return text.startsWith("-") ? number.negate() : number;
    }

    /** Flags of this type report the error text of Go's parser. */
    private static void unsigned32(String text) {
        try {
            unsigned(text, Integer.SIZE);
        } catch (IllegalArgumentException e) {
            String problem = "parse error".equals(e.getMessage()) ? "invalid syntax" : e.getMessage();
            throw new IllegalArgumentException("strconv.ParseUint: parsing \"" + text + "\": " + problem, e);
        }
    }

    private static void origins(String text) {
        if (!text.equals("*")) {
            MemberUrl.list(List.of(text.split(",", -1)));
        }
    }

    /** Splits a comma-separated list. */
    static Set<String> set(String text) {
        return Stream.of(text.split(",")).filter(value -> !value.isEmpty()).collect(Collectors.toSet());
    }

    static Duration duration(String text) {
        try {
            return DurationText.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("parse error", e);
        }
    }

    /** Returns the feature gates that are set, in their order. */
    static Map<String, Boolean> gates(String text) {
        Map<String, Boolean> gates = new LinkedHashMap<>();
        for (String gate : text.split(",")) {
            if (gate.isEmpty()) {
                continue;
            }
            int equals = gate.indexOf('=');
            String name = (equals < 0 ? gate : gate.substring(0, equals)).strip();
            if (equals < 0) {
                throw new IllegalArgumentException("missing bool value for " + name);
            }
            String value = gate.substring(equals + 1).strip();
            try {
                gates.put(name, bool(value));
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        "invalid value of " + name + "=" + value + ", err: strconv.ParseBool: parsing \"" + value
                                + "\": invalid syntax",
                        e);
            }
        }
        for (String name : gates.keySet()) {
            if (FeatureGate.named(name).isEmpty()) {
                throw new IllegalArgumentException("unrecognized feature gate: " + name);
            }
        }
        return gates;
    }

    /** Returns URLs sorted and without repetitions, as etcd does. */
    static List<String> urls(String text) {
        return text.isEmpty()
                ? List.of()
                : MemberUrl.list(List.of(text.split(",", -1))).stream()
                        .map(MemberUrl::text)
                        .distinct()
                        .toList();
    }
}
