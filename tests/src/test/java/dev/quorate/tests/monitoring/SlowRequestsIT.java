/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Program;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Log lines of slow requests have the fields and the values of etcd. Every request is slow for this test. */
@Tag("extended")
class SlowRequestsIT {
    private static final List<String> FLAGS =
            List.of("--warning-apply-duration=1ns", "--warning-unary-request-duration=1ns");
    private static final String LAST = "the last request";

    private static final List<String> COMMANDS = List.of(
            "put a hello",
            "put a x --prev-kv",
            "get a",
            "get a --prefix --limit 3 --sort-by=VALUE --order=DESCEND",
            "get a --consistency=s --keys-only",
            "put b --ignore-value",
            "txn value(\"a\") = \"2\"::get a:put b 1::put c 33:del b::",
            "txn ver(\"a\") > \"0\"::get a::get b::",
            "del a --prefix",
            "get nothing --rev=1000");

    @TempDir
    Path work;

    private List<String> log(Path program, String name) throws IOException, InterruptedException {
        try (ServerProcess server = ServerProcess.start(program, Files.createDirectories(work.resolve(name)), FLAGS)) {
            String etcdctl = TestPrograms.etcdProgramOrSkip("etcdctl") + " --endpoints=" + server.endpoint();
            for (String command : COMMANDS) {
                Program.run(
                        command.startsWith("txn ")
                                ? List.of(
                                        "bash",
                                        "-c",
                                        "printf '%s' '" + command.substring(4).replace(':', '\n') + "' | " + etcdctl
                                                + " txn")
                                : List.of("bash", "-c", etcdctl + " " + command));
            }
            putThroughGateway(server.endpoint());
            Program.run(List.of("bash", "-c", etcdctl + " get '" + LAST + "'"));
            Conditions.await("the log line of the last request", () -> {
                try {
                    return server.log().stream()
                            .anyMatch(line -> line.contains("request stats") && line.contains(LAST));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            return server.log().stream()
                    .filter(line -> line.contains("key:"))
                    .filter(line -> line.contains("apply request took too long") || line.contains("request stats"))
                    .map(SlowRequestsIT::masked)
                    .toList();
        }
    }

    private static void putThroughGateway(String endpoint) throws IOException, InterruptedException {
        HttpRequest put = HttpRequest.newBuilder(URI.create("http://" + endpoint + "/v3/kv/put"))
                .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"Z2F0ZXdheQ==\",\"value\":\"MQ==\"}"))
                .build();
        HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        assertThat(client.send(put, HttpResponse.BodyHandlers.ofString()).statusCode())
                .isEqualTo(200);
    }

    /** Removes times, ids, and the sizes of responses, which depend on the ids in their headers. */
    private static String masked(String line) {
        return line.replaceAll("\"(ts|caller|start time|time spent|took|remote)\":\"[^\"]*\"", "\"$1\":_")
                .replaceAll("ID:[0-9]+", "ID:_")
                .replaceAll("size\":[0-9]+,\"request content", "size\":_,\"request content")
                .replaceAll("size:[0-9]+\"", "size:_\"")
                .replaceAll(" +", " "); // etcd varies the number of spaces from build to build
    }

    @Test
    void logsSlowRequestsLikeEtcd() throws IOException, InterruptedException {
        List<String> expected = log(TestPrograms.etcdProgramOrSkip("etcd"), "real");
        assertThat(log(TestPrograms.quorate(), "quorate")).containsExactlyElementsOf(expected);
        assertThat(expected).hasSizeGreaterThan(2 * COMMANDS.size() - 3);
    }
}
