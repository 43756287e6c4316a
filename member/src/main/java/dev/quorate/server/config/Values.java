/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.platform.DurationText;
import dev.quorate.api.platform.GoText;
import dev.quorate.api.url.IpAddresses;
import dev.quorate.api.url.MemberUrl;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses and writes the values of settings. Error messages are those of Go's flag package, where it has one. */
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

    /** Rejects host names, as etcd does. A program may still put them into a configuration. */
    static List<String> listenUrls(String text) {
        List<String> urls = urls(text);
        for (String one : urls) {
            MemberUrl url = MemberUrl.parse(one);
            boolean bindable = url.isUnix() || url.host().equals("localhost") || IpAddresses.isIpAddress(url.host());
            ConfigRules.refuseIf(!bindable, "expected IP in URL for binding (" + url + ")");
        }
        return urls;
    }

    static List<String> list(String text) {
        return text.isEmpty() ? List.of() : List.of(text.split(",", -1));
    }

    static Optional<String> nonEmpty(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }

    /** For periodic compaction, a plain number is in hours. For revisions, a duration counts in nanoseconds. */
    static long retention(String text, boolean byTime) {
        if (text.isEmpty()) {
            return 0;
        } else if (text.matches("[+]?[0-9]+")) {
            long number =
                    new BigInteger(text).min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
            return byTime ? TimeUnit.HOURS.toNanos(number) : number;
        }
        try {
            return duration(text).toNanos();
        } catch (IllegalArgumentException e) {
            String problem = text.matches("[-+]?[0-9.]+") ? "missing unit in" : "invalid";
            throw new InvalidSettingException(
                    "error parsing CompactionRetention: time: " + problem + " duration \"" + text + "\"");
        }
    }

    static boolean isZero(Object value) {
        return value instanceof Number number ? number.longValue() == 0 : value.equals(Duration.ZERO);
    }

    /** Returns a value as it would be written in a flag. */
    static String text(Object value) {
        return switch (value) {
            case Optional<?> optional -> optional.isPresent() ? text(optional.get()) : "";
            case Collection<?> several -> several.stream().map(String::valueOf).collect(Collectors.joining(","));
            case Map<?, ?> gates -> text(new TreeMap<>(gates).entrySet());
            case Duration time -> DurationText.format(time);
            case Enum<?> word -> word.name().toLowerCase(Locale.ROOT);
            default -> value.toString();
        };
    }
}
