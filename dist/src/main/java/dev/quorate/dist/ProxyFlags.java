/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.dist;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Flags of {@code gateway start} or {@code grpc-proxy start}, from the table {@code proxy-flags.tsv}.
 *
 * <p>Unlike the flags of the server, they follow the rules of Go's pflag package: they have two dashes and may precede
 * or follow the command, and repeated lists are concatenated. There are no environment variables for them.
 */
final class ProxyFlags {
    private static final String LIST = "strings";

    private final String command;
    private final Map<String, Flag> table = new TreeMap<>();
    private final Map<String, String> descriptions = new TreeMap<>();
    private final Map<String, String> values = new TreeMap<>();
    private final List<String> words = new ArrayList<>();

    private ProxyFlags(String command) {
        this.command = command;
    }

    /**
     * Reads a command line.
     *
     * @param arguments the name of the command, its flags and words
     * @return the flags
     */
    static ProxyFlags of(List<String> arguments) {
        ProxyFlags flags = new ProxyFlags(arguments.get(0));
        try (InputStream table = Objects.requireNonNull(ProxyFlags.class.getResourceAsStream("proxy-flags.tsv"));
                BufferedReader lines = new BufferedReader(new InputStreamReader(table, StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] cells = line.split("\t", -1);
                if (cells[0].equals(flags.command)) {
                    flags.table.put(cells[1], new Flag(cells[1], cells[2], cells[3], "-", Flag.Support.SERVED));
                    flags.descriptions.put(cells[1], cells[4]);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return flags;
    }

    /**
     * Reads the command line.
     *
     * @throws Flags.UsageException if the command line is invalid, or if it asks for help or has no {@code start}
     */
    void parse(List<String> arguments) {
        for (int i = 1; i < arguments.size(); i++) {
            String word = arguments.get(i);
            if (word.equals("--help") || word.equals("-h")) {
                throw new Flags.UsageException(0, "");
            } else if (!word.startsWith("-") || word.equals("-")) {
                words.add(word);
                continue;
            } else if (!word.startsWith("--")) {
                throw new Flags.UsageException(1, "unknown shorthand flag: '" + word.charAt(1) + "' in " + word);
            }
            int equals = word.indexOf('=');
            String name = word.substring(2, equals < 0 ? word.length() : equals);
            Flag flag = table.get(name);
            if (flag == null) {
                throw new Flags.UsageException(1, "unknown flag: --" + name);
            }
            if (equals >= 0) {
                set(flag, word.substring(equals + 1));
            } else if (flag.isBoolean()) {
                set(flag, "true");
            } else if (i + 1 < arguments.size()) {
                set(flag, arguments.get(++i));
            } else {
                throw new Flags.UsageException(1, "flag needs an argument: --" + name);
            }
        }
        if (words.isEmpty() || !words.get(0).equals("start")) {
            throw new Flags.UsageException(0, "");
        }
    }

    private void set(Flag flag, String value) {
        try {
            Values.check(flag, value);
        } catch (IllegalArgumentException e) {
            throw new Flags.UsageException(
                    1, "invalid argument \"" + value + "\" for \"--" + flag.name() + "\" flag: " + e.getMessage());
        }
        values.merge(flag.name(), value, (before, last) -> flag.type().equals(LIST) ? before + "," + last : last);
    }

    String get(String name) {
        Flag flag = Objects.requireNonNull(table.get(name), name);
        return values.getOrDefault(name, flag.fallback());
    }

    boolean isSet(String name) {
        return Values.bool(get(name));
    }

    Duration duration(String name) {
        return Values.duration(get(name));
    }

    /** Returns a number, capped at {@code Integer.MAX_VALUE}. */
    int number(String name) {
        return (int) Math.max(Integer.MIN_VALUE, Math.min(Integer.MAX_VALUE, Values.number(get(name))));
    }

    List<String> list(String name) {
        return Stream.of(get(name).split(",")).filter(value -> !value.isEmpty()).toList();
    }

    /** Returns the synopsis and the flags. */
    String usage() {
        StringBuilder text = new StringBuilder("Usage:\n  quorated " + command + " start [flags]\n\nFlags:\n");
        table.values()
                .forEach(flag -> text.append("  --")
                        .append(flag.name())
                        .append(flag.isBoolean() ? "" : " " + flag.type())
                        .append(flag.fallback().isEmpty() ? "" : " (default " + flag.fallback() + ")")
                        .append("\n      ")
                        .append(descriptions.get(flag.name()))
                        .append('\n'));
        return text.toString();
    }
}
