/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config.text;

import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.GoText;
import dev.quorate.api.url.MemberUrl;
import java.math.BigInteger;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the values of settings. Error messages are those of Go's flag package, where it has one. */
final class Values {
    private Values() {}

    /** Checks that a value, or each element of a comma-separated list, is one of the known values. */
    static void checkChoice(String text, boolean several, List<String> known) {
        for (String value : several ? text.split(",", -1) : new String[] {text}) {
            if (!known.contains(value)) {
                throw new IllegalArgumentException(several ? "invalid value \"" + value + "\"" : "invalid value");
            }
        }
    }

    static boolean bool(String text) {
        return parsed(GoText.bool(text));
    }

    static long number(String text) {
        BigInteger number = parsed(GoText.integer(text, 0));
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
        BigInteger number = parsed(GoText.integer(text, 0));
        if (number.bitLength() > bits) {
            throw new IllegalArgumentException("value out of range");
        }
        return number;
    }

    private static <T> T parsed(@Nullable T value) {
        if (value == null) {
            throw new IllegalArgumentException("parse error");
        }
        return value;
    }

    /** Flags of this type report the error text of Go's parser. */
    static void checkUnsigned32(String text) {
        try {
            unsigned(text, Integer.SIZE);
        } catch (IllegalArgumentException e) {
            String problem = "parse error".equals(e.getMessage()) ? "invalid syntax" : e.getMessage();
            throw new IllegalArgumentException("strconv.ParseUint: parsing \"" + text + "\": " + problem, e);
        }
    }

    static void checkOrigins(String text) {
        if (!text.equals("*") && !text.isEmpty()) {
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
