/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the HTTP pages of the client port, and the counters in the metrics, with those of real etcd. */
class HttpPagesIT {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    /** Headers that depend on the connection or the time, not on the page. */
    private static final Set<String> IGNORED_HEADERS = Set.of("date", "content-length", "transfer-encoding");

    @TempDir
    static Path work;

    private static ServerProcess real;
    private static ServerProcess quorate;

    @BeforeAll
    static void start() throws IOException, InterruptedException {
        Path etcd = TestPrograms.etcdProgramOrSkip("etcd");
        real = ServerProcess.start(etcd, Files.createDirectories(work.resolve("real")), List.of());
        quorate = ServerProcess.start(
                TestPrograms.quorate(),
                Files.createDirectories(work.resolve("quorate")),
                List.of("--cors=*", "--host-whitelist=*"));
        for (ServerProcess server : List.of(real, quorate)) {
            // The cluster version is the last entry that a new cluster commits by itself.
            HttpRequest version = request(server, "GET", "/version");
            Conditions.retry(
                    "cluster version",
                    () -> HTTP.sendAsync(version, HttpResponse.BodyHandlers.ofString())
                            .join()
                            .body(),
                    body -> body.contains("\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\""));
            // some metrics appear only after the first request
            increments(server, "put first 1");
            increments(server, "get first");
        }
    }

    @AfterAll
    static void stop() {
        if (real != null) {
            real.close();
        }
        if (quorate != null) {
            quorate.close();
        }
    }

    private static HttpResponse<String> send(ServerProcess server, String method, String path)
            throws IOException, InterruptedException {
        return HTTP.send(request(server, method, path), HttpResponse.BodyHandlers.ofString());
    }

    private static HttpRequest request(ServerProcess server, String method, String path) {
        return HttpRequest.newBuilder(URI.create("http://" + server.endpoint() + path))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .header("Origin", "http://example.com")
                .build();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET /health",
                "GET /health?serializable=true",
                "GET /health?exclude=NOSPACE",
                "GET /livez",
                "GET /livez?verbose",
                "GET /livez?exclude=serializable_read",
                "GET /livez/serializable_read",
                "GET /livez/serializable_read?verbose",
                "GET /readyz",
                "GET /readyz?verbose",
                "GET /readyz?verbose&exclude=non_learner&exclude=linearizable_read",
                "GET /readyz?exclude=nonsense",
                "GET /readyz/data_corruption",
                "GET /readyz/linearizable_read",
                "GET /readyz/non_learner",
                "GET /readyz/nonsense",
                "GET /version",
                "GET /nonsense",
                "GET /",
                "GET //health",
                "GET /livez/../health?serializable=true&x",
                "GET /livez%2Fserializable_read",
                "GET /he%61lth",
                "GET /health/",
                "POST //health",
                "POST /health",
                "PUT /version",
                "DELETE /livez",
                "POST /readyz",
                "OPTIONS /health",
                "OPTIONS /nonsense",
            })
    void respondsLikeRealEtcd(String line) throws IOException, InterruptedException {
        String[] words = line.split(" ");
        HttpResponse<String> expected = send(real, words[0], words[1]);
        HttpResponse<String> actual = send(quorate, words[0], words[1]);
        assertThat(actual.statusCode()).isEqualTo(expected.statusCode());
        // The order of the checks is not stable in etcd.
        assertThat(actual.body().lines().sorted().toList())
                .isEqualTo(expected.body().lines().sorted().toList());
        assertThat(headers(actual)).isEqualTo(headers(expected));
    }

    /** Sends requests that Java's HTTP client cannot create. {@code |} stands for CR LF. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET http://host/health HTTP/1.1|Host: x|Connection: close||",
                "GET http://host HTTP/1.1|Host: x|Connection: close||",
                "GET /health HTTP/1.1\nHost: x\nConnection: close\n\n",
                "GET /health HTTP/1.1|Host: x\nConnection: close||",
                "GET /health HTTP/1.0||",
                "get /health HTTP/1.1|host: x|connection: close||",
                "GET /health?exclude=%zz HTTP/1.1|Host: x|Connection: close||",
                "GET /health#part HTTP/1.1|Host: x|Connection: close||",
                "GET health HTTP/1.1|Host: x|Connection: close||",
                "GET /health HTTP/1.1|Host: x|Host: y||",
            })
    void parsesRequestLinesLikeRealEtcd(String request) throws IOException {
        List<String> expected = exchange(real, request);
        assertThat(exchange(quorate, request)).isEqualTo(expected);
    }

    /** Returns the status line and the body of the response. */
    private static List<String> exchange(ServerProcess server, String request) throws IOException {
        URI address = URI.create("http://" + server.endpoint());
        try (Socket socket = new Socket(address.getHost(), address.getPort())) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(request.replace("|", "\r\n").getBytes(StandardCharsets.US_ASCII));
            String response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return List.of(
                    response.substring(0, response.indexOf('\r')),
                    response.substring(response.indexOf("\r\n\r\n") + 4));
        }
    }

    private static Map<String, List<String>> headers(HttpResponse<String> response) {
        return response.headers().map().entrySet().stream()
                .filter(header -> !IGNORED_HEADERS.contains(header.getKey()))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, (one, two) -> one, TreeMap::new));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "put a 1",
                "put a 2 --prev-kv",
                "put a --ignore-value",
                "put nothing --ignore-value",
                "put a x --lease=77",
                "get a",
                "get a --prefix --consistency=s",
                "get a --rev=1000000",
                "put b 1",
                "del b --prev-kv",
                "del b",
                "lease grant 1000",
                "lease list",
                "alarm list",
                "member list",
                "endpoint status",
                "endpoint hashkv",
                "endpoint health",
                "defrag",
                "txn :value(\"a\") = \"2\"::put c 1:get a:del b::",
                "txn ::get a:get c::",
                "txn ::get a::",
                "txn :value(\"a\") = \"2\":ver(\"c\") > \"0\"::put d 1::",
                "txn :value(\"a\") = \"2\"::get a::",
                "txn ::put d 1:put d 2::",
                "compaction 3",
                "compaction 2",
                "get a --rev=1",
            })
    void incrementsCountersLikeRealEtcd(String words) throws IOException, InterruptedException {
        assertThat(increments(quorate, words)).isEqualTo(increments(real, words));
    }

    /** Returns the increments that a command causes in counters that do not depend on time or storage engine. */
    private static Map<String, Double> increments(ServerProcess server, String words)
            throws IOException, InterruptedException {
        Map<String, Double> before = counters(server);
        List<String> command = new ArrayList<>(
                List.of(TestPrograms.etcdProgramOrSkip("etcdctl").toString(), "--endpoints=" + server.endpoint()));
        if (words.startsWith("txn ")) {
            String input = words.substring("txn :".length()).replace(':', '\n') + "\n\n";
            command = List.of("bash", "-c", "printf '%s' '" + input + "' | " + String.join(" ", command) + " txn");
        } else {
            command.addAll(List.of(words.split(" ")));
        }
        Program.run(command);
        Map<String, Double> after = counters(server);
        before.forEach((name, value) -> after.merge(name, value, (now, then) -> now.equals(then) ? null : now - then));
        return after;
    }

    private static Map<String, Double> counters(ServerProcess server) throws IOException, InterruptedException {
        return send(server, "GET", "/metrics")
                .body()
                .lines()
                .filter(line -> line.matches("(etcd_mvcc_[a-z]+_total|grpc_server_(started|handled|msg_[a-z]+)_total"
                        + "|etcd_server_apply_duration_seconds_count|etcd_server_proposals_(applied|committed)_total"
                        + "|etcd_debugging_lease_[a-z]+_total|etcd_debugging_mvcc_(keys_total|[a-z]+_revision)"
                        + "|etcd_mvcc_hash_[a-z_]+_count|etcd_disk_backend_defrag_duration_seconds_count)[ {].*"))
                .map(line -> line.split(" (?=[^ ]*$)"))
                .filter(parts -> Double.parseDouble(parts[1]) != 0)
                .collect(Collectors.toMap(
                        parts -> parts[0], parts -> Double.parseDouble(parts[1]), (one, two) -> one, TreeMap::new));
    }

    @Test
    void publishesProcessVariables() throws IOException, InterruptedException {
        String body = send(quorate, "GET", "/debug/vars").body();
        assertThat(body)
                .contains(
                        "\"cmdline\"",
                        "\"memstats\"",
                        "\"file_descriptor_limit\"",
                        "\"raft.status\"",
                        "--listen-client-urls=http://" + quorate.endpoint());
    }
}
