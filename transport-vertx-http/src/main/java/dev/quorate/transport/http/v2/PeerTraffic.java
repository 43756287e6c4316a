/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.v2;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Round trips to another member, read from the metrics. A histogram keeps no individual samples, so the latencies are
 * the bounds of its buckets.
 */
final class PeerTraffic {
    private static final Pattern ROUND_TRIP =
            Pattern.compile("etcd_network_peer_round_trip_time_seconds_(bucket|sum|count)\\{(.*)} (\\S+)");
    private static final Pattern FAILURES = Pattern.compile("etcd_network_peer_sent_failures_total\\{(.*)} (\\S+)");
    private static final Pattern TO = Pattern.compile("To=\"([0-9a-f]+)\"");
    private static final Pattern BOUND = Pattern.compile("le=\"([^\"]+)\"");
    private static final double MILLIS = 1000;

    private final List<double[]> buckets = new ArrayList<>(); // upper bound in milliseconds, cumulative count
    private double sumMillis;
    private long successes;
    private long failures;

    private PeerTraffic() {}

    /** Returns the traffic by member id, from the text of all metrics. */
    static SortedMap<String, PeerTraffic> parse(String metrics) {
        SortedMap<String, PeerTraffic> peers = new TreeMap<>();
        metrics.lines().filter(line -> line.startsWith("etcd_network_peer_")).forEach(line -> {
            Matcher roundTrip = ROUND_TRIP.matcher(line);
            Matcher failure = FAILURES.matcher(line);
            if (roundTrip.matches()) {
                of(peers, roundTrip.group(2)).add(roundTrip.group(1), roundTrip.group(2), number(roundTrip.group(3)));
            } else if (failure.matches()) {
                of(peers, failure.group(1)).failures = (long) number(failure.group(2));
            }
        });
        return peers;
    }

    private static PeerTraffic of(Map<String, PeerTraffic> peers, String labels) {
        Matcher to = TO.matcher(labels);
        return peers.computeIfAbsent(to.find() ? to.group(1) : "", first -> new PeerTraffic());
    }

    private static double number(String text) {
        return text.equals("+Inf") ? Double.POSITIVE_INFINITY : Double.parseDouble(text);
    }

    private void add(String part, String labels, double value) {
        switch (part) {
            case "sum" -> sumMillis = value * MILLIS;
            case "count" -> successes = (long) value;
            default -> {
                Matcher bound = BOUND.matcher(labels);
                if (bound.find()) {
                    buckets.add(new double[] {number(bound.group(1)) * MILLIS, value});
                }
            }
        }
    }

    long successes() {
        return successes;
    }

    String json() {
        double average = successes == 0 ? 0 : sumMillis / successes;
        double squares = 0;
        double minimum = 0;
        double maximum = 0;
        double lower = 0;
        double before = 0;
        for (double[] bucket : buckets) {
            double upper = Double.isInfinite(bucket[0]) ? lower : bucket[0];
            double count = bucket[1] - before;
            if (count > 0) {
                double middle = (lower + upper) / 2;
                squares += count * (middle - average) * (middle - average);
                minimum = before == 0 ? lower : minimum;
                maximum = upper;
            }
            lower = upper;
            before = bucket[1];
        }
        double deviation = successes == 0 ? 0 : Math.sqrt(squares / successes);
        return String.format(
                Locale.ROOT,
                "{\"latency\":{\"current\":%.6f,\"average\":%.6f,\"standardDeviation\":%.6f,\"minimum\":%.6f,"
                        + "\"maximum\":%.6f},\"counts\":{\"fail\":%d,\"success\":%d}}",
                average,
                average,
                deviation,
                minimum,
                maximum,
                failures,
                successes);
    }
}
