/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.metrics;

import java.util.List;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Labels of one sample.
 *
 * @param names sorted names
 * @param text the labels as they are written between the braces; empty if there are none
 */
record Labels(List<String> names, String text) {
    Labels {
        names = List.copyOf(names);
    }

    static Labels of(String... namesAndValues) {
        if (namesAndValues.length % 2 != 0) {
            throw new IllegalArgumentException("label " + namesAndValues[namesAndValues.length - 1] + " has no value");
        }
        TreeMap<String, String> sorted = new TreeMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            sorted.put(namesAndValues[i], namesAndValues[i + 1]);
        }
        String text = sorted.entrySet().stream()
                .map(label -> label.getKey() + "=\"" + escape(label.getValue()) + '"')
                .collect(Collectors.joining(","));
        return new Labels(List.copyOf(sorted.keySet()), text);
    }

    /** Returns a test of whether a {@link #text} has a label with one of some values. */
    static Predicate<String> having(String name, Predicate<String> values) {
        Pattern label = Pattern.compile("(?:^|\",)" + Pattern.quote(name) + "=\"((?:[^\"\\\\]|\\\\.)*+)\"");
        return text -> label.matcher(text)
                .results()
                .anyMatch(found -> values.test(found.group(1).translateEscapes()));
    }

    private static String escape(String value) {
        return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    }
}
