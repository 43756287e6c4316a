/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.metrics;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Metrics of the process that Prometheus' library for Go provides on Linux, and the one for Java does not. Empty on
 * other systems.
 *
 * <p>The network counters are those of the network namespace of the process, as in Go.
 */
final class LinuxProcessText {
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final Path NETWORK = Path.of("/proc/self/net/netstat");

    private LinuxProcessText() {}

    static String text() {
        TextFormat text = new TextFormat();
        try {
            for (String line : lines(LIMITS)) {
                if (line.startsWith("Max address space")) {
                    String soft =
                            line.substring("Max address space".length()).strip().split(" +")[0];
                    text.head(
                            "process_virtual_memory_max_bytes",
                            "Maximum amount of virtual memory available in bytes.",
                            "gauge");
                    text.sample(
                            "process_virtual_memory_max_bytes",
                            "",
                            soft.equals("unlimited") ? Math.pow(2, Long.SIZE) : Double.parseDouble(soft));
                }
            }
            network(lines(NETWORK), text);
        } catch (IOException e) {
            return ""; // not Linux
        }
        return text.toString();
    }

    private static List<String> lines(Path file) throws IOException {
        return Files.readAllLines(file, StandardCharsets.US_ASCII);
    }

    /** The file has pairs of lines: the names of a protocol, and their values. */
    static void network(List<String> lines, TextFormat text) {
        for (int i = 0; i + 1 < lines.size(); i += 2) {
            if (lines.get(i).startsWith("IpExt:")) {
                List<String> names = List.of(lines.get(i).split(" "));
                List<String> values = List.of(lines.get(i + 1).split(" "));
                counter(text, "receive", "received", values.get(names.indexOf("InOctets")));
                counter(text, "transmit", "sent", values.get(names.indexOf("OutOctets")));
            }
        }
    }

    private static void counter(TextFormat text, String name, String verb, String value) {
        String full = "process_network_" + name + "_bytes_total";
        text.head(full, "Number of bytes " + verb + " by the process over the network.", "counter");
        text.sample(full, "", Double.parseDouble(value));
    }
}
