/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.ClusterProcess;
import dev.quorate.tests.harness.Member;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients of the v2 API write to all members of a cluster at once. A member without a majority still serves reads. */
@Tag("extended")
class V2WritersIT {
    private static final int CLIENTS = 12;
    private static final int WRITES = 20;
    private static final int CREATED = 201;
    private static final int COMPARE_FAILED = 412;
    private static final Pattern VALUE = Pattern.compile("\"value\":\"(\\d+)\"");
    private static final Pattern KEY = Pattern.compile("\"key\":\"/queue/(\\d{20})\"");

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    Path work;

    private CompletableFuture<HttpResponse<String>> send(String endpoint, String method, String path, String body) {
        return http.sendAsync(
                HttpRequest.newBuilder(URI.create("http://" + endpoint + "/v2/keys/" + path))
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    /** Increments a number with compare-and-swap. */
    private CompletableFuture<Void> increment(String endpoint, int times) {
        if (times == 0) {
            return CompletableFuture.completedFuture(null);
        }
        return send(endpoint, "GET", "count", "").thenCompose(read -> {
            Matcher value = VALUE.matcher(read.body());
            assertThat(value.find()).as(read.body()).isTrue();
            long next = Long.parseLong(value.group(1)) + 1;
            return send(endpoint, "PUT", "count", "value=" + next + "&prevValue=" + value.group(1))
                    .thenCompose(written -> {
                        assertThat(written.statusCode()).as(written.body()).isIn(200, COMPARE_FAILED);
                        return increment(endpoint, written.statusCode() == COMPARE_FAILED ? times : times - 1);
                    });
        });
    }

    private CompletableFuture<Void> append(String endpoint, int times, List<String> names) {
        if (times == 0) {
            return CompletableFuture.completedFuture(null);
        }
        return send(endpoint, "POST", "queue", "value=x").thenCompose(created -> {
            assertThat(created.statusCode()).as(created.body()).isEqualTo(CREATED);
            Matcher key = KEY.matcher(created.body());
            assertThat(key.find()).as(created.body()).isTrue();
            names.add(key.group(1));
            return append(endpoint, times - 1, names);
        });
    }

    private void assertServesReadsAlone(ClusterProcess cluster) {
        cluster.members().stream().skip(1).forEach(member -> member.process().kill());
        String endpoint = cluster.members().get(0).endpoint();
        for (String path : List.of("keys/count", "keys/queue", "members", "machines")) {
            HttpRequest read = HttpRequest.newBuilder(URI.create("http://" + endpoint + "/v2/" + path))
                    .build();
            assertThat(http.sendAsync(read, HttpResponse.BodyHandlers.ofString())
                            .join()
                            .statusCode())
                    .as(path)
                    .isEqualTo(200);
        }
    }

    @Test
    void losesNoWriteOfManyClients() throws IOException, InterruptedException {
        Path program = TestPrograms.quorate();
        try (ClusterProcess cluster =
                ClusterProcess.onLoopback(work, List.of(program, program, program), "--enable-v2")) {
            List<String> endpoints =
                    cluster.members().stream().map(Member::endpoint).toList();
            send(endpoints.get(0), "PUT", "count", "value=0").join();
            List<CompletableFuture<Void>> clients = new ArrayList<>();
            List<List<String>> names = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                List<String> own = Collections.synchronizedList(new ArrayList<>());
                names.add(own);
                clients.add(append(endpoints.get(i % endpoints.size()), WRITES, own));
                clients.add(increment(endpoints.get(i % endpoints.size()), WRITES / 4));
            }
            CompletableFuture.allOf(clients.toArray(CompletableFuture<?>[]::new))
                    .join();

            assertThat(names).allSatisfy(own -> assertThat(own).isSorted());
            assertThat(names.stream().flatMap(List::stream).distinct()).hasSize(CLIENTS * WRITES);
            for (String endpoint : endpoints) {
                assertThat(send(endpoint, "GET", "count?quorum=true", "").join().body())
                        .contains("\"value\":\"" + CLIENTS * (WRITES / 4) + "\"");
            }
            assertServesReadsAlone(cluster);
        }
    }
}
