/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Output of etcdctl during membership changes, prepared for comparison. Member ids are replaced by names, because the
 * id of an added member depends on the time. Lines and lists that etcdctl sorts by id are sorted by their text.
 */
final class Transcript {
    private static final Pattern HEX = Pattern.compile("\\b[0-9a-f]{14,16}\\b");

    private final List<String> lines = new ArrayList<>();
    private final Map<String, String> names = new HashMap<>();

    /** Registers the member name that replaces an id. */
    void name(String id, String name) {
        names.put(id, name);
    }

    /** Adds a command and its output. */
    void add(String command, Program result) {
        lines.add("$ " + masked(command));
        lines.add(masked(result.out()) + masked(result.err()) + "exit " + result.exitCode());
    }

    /** Adds a line. */
    void add(String line) {
        lines.add(line);
    }

    private String masked(String text) {
        String named = HEX.matcher(text)
                .replaceAll(found -> names.getOrDefault(found.group(), found.group()))
                .replaceAll("\"ts\":\"[^\"]*\"", "\"ts\":TS")
                .replaceAll("etcd-endpoints://0x[0-9a-f]+/", "etcd-endpoints://POINTER/")
                .replaceAll("LocalAddr: '[^']*'", "LocalAddr: LOCAL")
                .replaceAll("\"attempt\":[0-9]+", "\"attempt\":COUNT");
        return named.lines()
                .map(line -> line.startsWith("ETCD_INITIAL_CLUSTER=")
                        ? Arrays.stream(line.substring(22, line.length() - 1).split(","))
                                .sorted()
                                .collect(Collectors.joining(",", "ETCD_INITIAL_CLUSTER=", ""))
                        : line.replaceAll(" +", " ").replaceAll("\u2500+", "\u2500"))
                .sorted()
                .map(line -> line + "\n")
                .collect(Collectors.joining());
    }

    /** Returns the first id in the output of {@code member add} or {@code member list}. */
    static String firstId(String text) throws IOException {
        var found = HEX.matcher(text);
        if (!found.find()) {
            throw new IOException("no id in " + text);
        }
        return found.group();
    }

    @Override
    public String toString() {
        return String.join("\n", lines);
    }
}
