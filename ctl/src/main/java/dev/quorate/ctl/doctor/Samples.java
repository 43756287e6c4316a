/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The metrics of etcd and Quorate, parsed from the Prometheus text format. NaN and infinite values are skipped. */
record Samples(List<Sample> all) {
    private static final Pattern LINE =
            Pattern.compile("(?md)^((?:etcd|quorate)_\\w++)(\\{.*}|) (-?\\d++\\.?\\d*+(?:[eE][-+]?\\d++)?)$");
    private static final Pattern LABEL = Pattern.compile("(?d)[{,](\\w++)=\"((?:[^\"\\\\]++|\\\\.)*+)\"");

    record Sample(String name, Map<String, String> labels, double value) {
        String label(String label) {
            return labels.getOrDefault(label, "");
        }
    }

    static Samples parse(String page) {
        List<Sample> all = new ArrayList<>();
        for (Matcher line = LINE.matcher(page); line.find(); ) {
            Map<String, String> labels = new HashMap<>();
            for (Matcher label = LABEL.matcher(line.group(2)); label.find(); ) {
                labels.put(label.group(1), label.group(2).replaceAll("\\\\([\\\\\"])", "$1"));
            }
            all.add(new Sample(line.group(1), labels, Double.parseDouble(line.group(3))));
        }
        return new Samples(all);
    }

    List<Sample> named(String name) {
        return all.stream().filter(sample -> sample.name.equals(name)).toList();
    }

    /** Returns the value of the first series whose labels have the given values; NaN if there is none. */
    double value(String name, String... labelValues) {
        for (Sample sample : named(name)) {
            if (sample.labels.values().containsAll(List.of(labelValues))) {
                return sample.value;
            }
        }
        return Double.NaN;
    }

    /** Returns a label of the first series, or the empty text. */
    String label(String name, String label) {
        return named(name).isEmpty() ? "" : named(name).get(0).label(label);
    }

    long memberId() {
        String id = label("etcd_server_id", "server_id");
        return id.matches("[0-9a-f]{1,16}") ? Long.parseUnsignedLong(id, 16) : 0;
    }
}
