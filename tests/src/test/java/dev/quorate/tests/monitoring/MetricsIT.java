/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares names, types, labels and buckets of the metrics with those of etcd: with a list, and with real etcd. The
 * list also names the metrics that the alert rules and the dashboard of etcd use.
 */
class MetricsIT {
    /** Metrics that exist only with the engine bbolt or with the v2 API. */
    private static final Pattern NOT_PROVIDED =
            Pattern.compile("(etcd_debugging_disk_backend_commit_|etcd_debugging_store_(reads|writes)).*");

    private static final String ABSENT = "absent: ";

    /** Exists in etcd only after the first failure. */
    private static final String SENT_FAILURES = "etcd_network_peer_sent_failures_total";

    private static final Pattern SAMPLE = Pattern.compile("([a-z0-9_]+?)(_bucket|_sum|_count)?(?:\\{(.*)})? [^ ]+");
    private static final Pattern LABEL = Pattern.compile("([A-Za-z_]+)=\"([^\"]*)\"");
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    Path work;

    /** Returns the lines of the list: name, type, labels and buckets, for the metrics with a matching note. */
    private static Map<String, String> listed(Predicate<String> note) throws IOException {
        Map<String, String> lines = new TreeMap<>();
        try (InputStream in = Objects.requireNonNull(MetricsIT.class.getResourceAsStream("metrics.tsv"))) {
            new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .filter(line -> note.test(line.substring(line.lastIndexOf('\t') + 1)))
                    .forEach(line -> lines.put(
                            line.substring(0, line.indexOf('\t')), line.substring(0, line.lastIndexOf('\t'))));
        }
        return lines;
    }

    /** Starts two members and returns the metrics of one, in the form of the list. */
    private Map<String, String> provided(Path program) throws IOException, InterruptedException {
        try (ClusterProcess cluster = ClusterProcess.onLoopback(
                work, Collections.nCopies(2, program), "--metrics=extensive", "--snapshot-count=10")) {
            Member member = cluster.member(0);
            if (!program.equals(TestPrograms.quorate())) { // etcd creates some metrics with the first gRPC call
                ClusterProcess.retryUntilSuccess(() -> member.etcdctl("put", "a", "1"));
            }
            get(member, "/health");
            get(member, "/livez");
            Map<String, String> metrics = new TreeMap<>();
            Conditions.retry(
                    "metrics of all kinds",
                    () -> {
                        metrics.putAll(parse(get(member, "/metrics")));
                        return metrics.keySet();
                    },
                    names -> names.containsAll(List.of(
                            "etcd_network_peer_round_trip_time_seconds",
                            "etcd_server_version",
                            "etcd_cluster_version")));
            return metrics;
        }
    }

    private static String get(Member member, String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + path))
                .build();
        return HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }

    /** Describes each metric of a page in the form of the list. */
    private static Map<String, String> parse(String page) {
        Map<String, String> types = new TreeMap<>();
        Map<String, Set<String>> labels = new TreeMap<>();
        Map<String, List<String>> bounds = new TreeMap<>();
        for (String line : page.lines().toList()) {
            if (line.startsWith("# TYPE ")) {
                String[] words = line.split(" ");
                types.put(words[2], words[3]);
            } else if (!line.startsWith("#")) {
                Matcher sample = SAMPLE.matcher(line);
                assertThat(sample.matches()).as(line).isTrue();
                String plain = sample.group(1);
                String name =
                        types.containsKey(plain) ? plain : plain + Objects.requireNonNullElse(sample.group(2), "");
                Matcher label = LABEL.matcher(Objects.requireNonNullElse(sample.group(3), ""));
                while (label.find()) {
                    if (label.group(1).equals("quantile")) {
                        continue; // the JVM reports only number and total time of its collections
                    }
                    if (!label.group(1).equals("le")) {
                        labels.computeIfAbsent(name, first -> new TreeSet<>()).add(label.group(1));
                    } else if (!label.group(2).equals("+Inf")) {
                        List<String> known = bounds.computeIfAbsent(name, first -> new ArrayList<>());
                        if (!known.contains(label.group(2))) {
                            known.add(label.group(2));
                        }
                    }
                }
            }
        }
        Map<String, String> metrics = new TreeMap<>();
        types.forEach((name, type) -> {
            List<String> buckets = bounds.getOrDefault(name, List.of());
            String range = buckets.isEmpty()
                    ? ""
                    : buckets.size() + " from " + buckets.getFirst() + " to " + buckets.getLast();
            metrics.put(
                    name,
                    String.join(
                            "\t",
                            Arrays.asList(name, type, String.join(",", labels.getOrDefault(name, Set.of())), range)));
        });
        return metrics;
    }

    @Test
    void providesTheListedMetrics() throws IOException, InterruptedException {
        Map<String, String> provided = provided(TestPrograms.quorate());
        assertThat(provided.values())
                .containsAll(listed(note -> !note.startsWith(ABSENT)).values());
        assertThat(provided.keySet())
                .doesNotContainAnyElementsOf(
                        listed(note -> note.startsWith(ABSENT)).keySet());
    }

    /** Returns the counters and histograms that a load over gRPC moves, and those that one over the gateway moves. */
    private Set<String> moved(Path program, String... flags) throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory(work, "cluster");
        try (ClusterProcess cluster = ClusterProcess.onLoopback(folder, List.of(program), flags)) {
            Member member = cluster.member(0);
            Set<String> moved = new TreeSet<>();
            Map<String, Double> before = totals(member);
            for (String line : List.of("put a 1", "get a", "del a", "lease grant 600", "compaction 2 --physical")) {
                ClusterProcess.retryUntilSuccess(() -> member.etcdctl(line.split(" ")));
            }
            before = addMoved("gRPC", member, before, moved);
            post(member, "kv/put", "{'key':'YQ=='}");
            post(member, "kv/range", "{'key':'YQ=='}");
            post(member, "kv/txn", "{'success':[{'request_delete_range':{'key':'YQ=='}}]}");
            post(member, "lease/grant", "{'ID':7,'TTL':600}");
            post(member, "lease/keepalive", "{'ID':7}");
            post(member, "lease/revoke", "{'ID':7}");
            addMoved("gateway", member, before, moved);
            return moved;
        }
    }

    private static Map<String, Double> addMoved(
            String load, Member member, Map<String, Double> before, Set<String> moved) {
        String commits = "etcd_disk_backend_commit_duration_seconds_count";
        Conditions.await("a commit", () -> !Objects.equals(totals(member).get(commits), before.get(commits)));
        Map<String, Double> after = totals(member);
        after.forEach((name, total) -> {
            if (total > before.getOrDefault(name, 0.0)) {
                moved.add(load + ": " + name);
            }
        });
        return after;
    }

    private static Map<String, Double> totals(Member member) {
        Map<String, Double> totals = new TreeMap<>();
        Set<String> counted = new TreeSet<>();
        for (String line : get(member, "/metrics").lines().toList()) {
            String[] words = line.split("[ {]");
            if (line.matches("# TYPE (etcd|grpc)_\\w+ (counter|histogram)")) {
                counted.add(words[2] + (words[3].equals("counter") ? "" : "_count"));
            } else if (counted.contains(words[0])) {
                totals.merge(words[0], Double.parseDouble(words[words.length - 1]), Double::sum);
            }
        }
        return totals;
    }

    private static void post(Member member, String path, String body) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + member.endpoint() + "/v3/" + path))
                .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                .build();
        assertThat(HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                        .join()
                        .statusCode())
                .as(path)
                .isEqualTo(200);
    }

    @Test
    void theSameLoadMovesTheSameMetricsAsInRealEtcd() throws IOException, InterruptedException {
        Set<String> real = moved(TestPrograms.etcdProgramOrSkip("etcd"), "--metrics=extensive");
        Set<String> absent = listed(note -> note.startsWith(ABSENT)).keySet();
        real.removeIf(one -> absent.contains(one.replaceAll("^\\w+: |_count$", "")));
        assertThat(moved(TestPrograms.quorate(), "--metrics=extensive", "--storage=bbolt"))
                .containsExactlyInAnyOrderElementsOf(real);
    }

    /** Shows that the list is complete. */
    @Test
    void listsTheMetricsOfRealEtcd() throws IOException, InterruptedException {
        Map<String, String> real = provided(TestPrograms.etcdProgramOrSkip("etcd"));
        real.keySet().removeIf(name -> NOT_PROVIDED.matcher(name).matches());
        Map<String, String> listed = listed(note -> true);
        real.putIfAbsent(SENT_FAILURES, Objects.requireNonNull(listed.get(SENT_FAILURES)));
        assertThat(real.values()).containsExactlyElementsOf(listed.values());
    }
}
