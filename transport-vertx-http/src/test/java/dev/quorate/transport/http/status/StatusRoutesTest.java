/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Caller;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.problem.MemberReport;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.transport.http.PrometheusMetrics;
import dev.quorate.transport.http.route.Body;
import dev.quorate.transport.http.route.Page;
import dev.quorate.transport.http.route.Router;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StatusRoutesTest {
    private static final Map<String, String> NO_SNIFF =
            Map.of("Content-Type", "text/plain; charset=utf-8", "X-Content-Type-Options", "nosniff");

    private final FakeServices member = new FakeServices();
    private final PrometheusMetrics metrics = new PrometheusMetrics();
    private final AtomicInteger reports = new AtomicInteger();
    private final StatusRoutes.Reports pool = new StatusRoutes.Reports(metrics::text, task -> {
        reports.incrementAndGet();
        task.run();
    });
    private Router router = new Router(List.of(new StatusRoutes(member.services(), metrics, pool)));

    private Page get(String uri) {
        return request("GET", uri, Map.of());
    }

    private Page request(String method, String uri, Map<String, List<String>> headers) {
        return (Page) router.serve(
                        method,
                        uri,
                        headers,
                        Body.EMPTY,
                        Caller.client("", "", "127.0.0.1:5000"),
                        new CompletableFuture<>())
                .join();
    }

    private static String body(Page page) {
        return page.body().toUtf8();
    }

    @Test
    void returnsVersions() {
        Page page = get("/version");

        assertThat(page.status()).isEqualTo(200);
        assertThat(page.headers()).isEqualTo(Map.of("Content-Type", "application/json"));
        assertThat(body(page)).isEqualTo("{\"etcdserver\":\"3.7.5\",\"etcdcluster\":\"3.7.0\",\"storage\":\"3.7.0\"}");
    }

    @Test
    void returnsTheReportsOfAllMembersOnlyToAUser() {
        router = new Router(List.of(StatusRoutes.ofConsole(member.services())));
        member.memberReports.complete(List.of(
                new MemberReport(-1, "1.0", 7, List.of(), ""), new MemberReport(2, "", 0, List.of(), "\"down\"")));
        assertThat(body(get("/console/members"))).isEqualTo("""
            {"members":[{"id":"ffffffffffffffff","version":"1.0","size":7,"notChecked":"","problems":[]},\
            {"id":"2","version":"","size":0,"notChecked":"\\"down\\"","problems":[]}]}
            """);

        member.memberReports = CompletableFuture.failedFuture(EtcdError.USER_EMPTY.exception());
        assertThat(get("/console/members")).isEqualTo(Page.error(401, "etcdserver: user name is empty"));
        member.memberReports = CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
        assertThat(get("/console/members").status()).isEqualTo(503);
    }

    @Test
    void returnsUnknownStorageVersion() {
        member.storageVersion = "";

        assertThat(body(get("/version"))).endsWith("\"storage\":\"unknown\"}");
    }

    @Test
    void returnsHealth() {
        Page page = get("/health?serializable=true&exclude=NOSPACE&exclude=CORRUPT");

        assertThat(page.status()).isEqualTo(200);
        assertThat(page.headers()).isEqualTo(Map.of("Content-Type", "text/plain; charset=utf-8"));
        assertThat(body(page)).isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
        assertThat(member.serializable).isTrue();
        assertThat(member.excludedAlarms).containsExactlyInAnyOrder("NOSPACE", "CORRUPT");
        assertThat(metrics.text()).contains("\netcd_server_health_success 1\n", "\netcd_server_health_failures 0\n");
    }

    @Test
    void acceptsAnAlarmThatIsExcludedTwice() {
        assertThat(get("/health?exclude=NOSPACE&exclude=NOSPACE").status()).isEqualTo(200);
    }

    @Test
    void returnsTheReasonWhenHealthFails() {
        member.reason = "RANGE ERROR:<\"a\nb\">";
        Page page = get("/health?serializable=1");

        assertThat(page.status()).isEqualTo(503);
        assertThat(page.headers()).isEqualTo(NO_SNIFF);
        assertThat(body(page))
                .isEqualTo("{\"health\":\"false\",\"reason\":\"RANGE ERROR:\\u003c\\\"a\\nb\\\"\\u003e\"}\n");
        assertThat(member.serializable).isFalse();
        assertThat(metrics.text()).contains("\netcd_server_health_failures 1\n");
    }

    @Test
    void listsPassedChecksOnlyInVerboseMode() {
        assertThat(body(get("/livez"))).isEqualTo("ok\n");
        assertThat(get("/livez").headers()).isEqualTo(NO_SNIFF);
        assertThat(body(get("/livez?verbose"))).isEqualTo("[+]serializable_read ok\nok\n");
        assertThat(body(get("/readyz?verbose="))).isEqualTo("""
                        [+]data_corruption ok
                        [+]serializable_read ok
                        [+]linearizable_read ok
                        [+]non_learner ok
                        ok
                        """);
    }

    @Test
    void listsAllChecksWhenOneFails() {
        member.failures.put("linearizable_read", "etcdserver: request timed out");
        Page page = get("/readyz");

        assertThat(page.status()).isEqualTo(503);
        assertThat(page.headers()).isEqualTo(NO_SNIFF);
        assertThat(body(page)).isEqualTo("""
                        [+]data_corruption ok
                        [+]serializable_read ok
                        [-]linearizable_read failed: etcdserver: request timed out
                        [+]non_learner ok

                        """);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/livez", "/readyz?verbose"})
    void namesStalledWorkersWithoutRunningOtherChecks(String uri) {
        member.stalled = List.of("raft_log", "event_loop_1");
        Page page = get(uri);

        assertThat(page.status()).isEqualTo(503);
        assertThat(page.headers()).isEqualTo(NO_SNIFF);
        assertThat(body(page)).isEqualTo("[-]stalled_workers failed: raft_log, event_loop_1\n\n");
        assertThat(member.checks).isEmpty();
        assertThat(get(uri + (uri.contains("?") ? "&" : "?") + "exclude=stalled_workers")
                        .status())
                .isEqualTo(200);
    }

    @Test
    void skipsExcludedChecks() {
        member.failures.put("linearizable_read", "x");

        assertThat(body(get("/readyz?exclude=linearizable_read&exclude=unknown")))
                .isEqualTo("ok\n");
        assertThat(member.checks).containsExactly("data_corruption", "serializable_read", "non_learner");
    }

    @Test
    void checksAuthenticationOnlyOnRequest() {
        member.failures.put("authentication", "off");

        assertThat(get("/readyz").status()).isEqualTo(200);
        assertThat(get("/readyz?include=authentication").status()).isEqualTo(503);
        assertThat(body(get("/readyz?include=authentication"))).contains("[-]authentication failed: off");
    }

    @Test
    void runsASingleCheck() {
        member.failures.put("linearizable_read", "x");

        assertThat(body(get("/readyz/non_learner?verbose"))).isEqualTo("[+]non_learner ok\nok\n");
        assertThat(body(get("/livez/serializable_read?exclude=serializable_read&verbose")))
                .isEqualTo("[+]serializable_read ok\nok\n");
        assertThat(get("/readyz/linearizable_read").status()).isEqualTo(503);
        assertThat(member.checks).containsExactly("non_learner", "serializable_read", "linearizable_read");
    }

    @Test
    void countsChecks() {
        get("/livez");
        get("/readyz/non_learner");
        member.failures.put("non_learner", "x");
        get("/readyz/non_learner");

        assertThat(metrics.text().lines().filter(line -> line.startsWith("etcd_server_healthcheck")))
                .containsExactly(
                        "etcd_server_healthcheck{name=\"non_learner\",type=\"readyz\"} 0",
                        "etcd_server_healthcheck{name=\"serializable_read\",type=\"livez\"} 1",
                        "etcd_server_healthchecks_total{name=\"non_learner\",status=\"error\",type=\"readyz\"} 1",
                        "etcd_server_healthchecks_total{name=\"non_learner\",status=\"success\",type=\"readyz\"} 1",
                        "etcd_server_healthchecks_total{name=\"serializable_read\",status=\"success\",type=\"livez\"} 1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/",
                "/nope",
                "/version/",
                "/livez/",
                "/livez/non_learner",
                "/livez/serializable_read/",
                "/readyz/x",
                "/livezserializable_read",
                "/livez%2Fserializable_read",
                "/health#part",
                "/he+alth"
            })
    void returns404ForUnknownPaths(String path) {
        Page page = get(path);

        assertThat(page.status()).isEqualTo(404);
        assertThat(page.headers()).isEqualTo(NO_SNIFF);
        assertThat(body(page)).isEqualTo("404 page not found\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/health", "/version", "/livez", "/readyz", "/readyz/non_learner", "/debug/vars"})
    void allowsOnlyGet(String path) {
        for (String method : List.of("POST", "HEAD", "PUT", "DELETE")) {
            Page page = request(method, path, Map.of());

            assertThat(page.status()).isEqualTo(405);
            assertThat(page.headers()).containsEntry("Allow", "GET").containsAllEntriesOf(NO_SNIFF);
            assertThat(body(page)).isEqualTo("Method Not Allowed\n");
        }
        assertThat(member.checks).isEmpty();
    }

    @Test
    void returnsMetricsForAllMethodsAndCompressedOnRequest() throws IOException {
        Page plain = request("POST", "/metrics", Map.of());
        Page zipped = request("GET", "/metrics", Map.of("accept-encoding", List.of("deflate, gzip")));

        assertThat(plain.headers())
                .isEqualTo(Map.of("Content-Type", "text/plain; version=0.0.4; charset=utf-8; escaping=underscores"));
        assertThat(body(plain)).contains("\netcd_server_health_success 0\n");
        assertThat(zipped.headers()).containsEntry("Content-Encoding", "gzip");
        try (GZIPInputStream in =
                new GZIPInputStream(new ByteArrayInputStream(zipped.body().toArray()))) {
            assertThat(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                    .contains("\netcd_server_health_success 0\n");
        }
    }

    @Test
    void showsNoRoleWithoutALeader() {
        member.leader = 0;

        Page page = new DebugVars(member.services().maintenance()).page().join();

        assertThat(body(page)).endsWith("\"lead\":\"0\",\"applied\":8}\n}\n");
    }

    @Test
    void showsOnlyTheExecutableOfAnEmbeddingProgram() {
        assertThat(body(get("/debug/vars"))).containsPattern("\"cmdline\": \\[\"[^\"]*\"],");
    }

    @Test
    void redactsTheSecretFlagsOfTheServerAndOmitsTheOptionsOfTheJvm() {
        String line = "java -Djavax.net.ssl.keyStorePassword=s -cp server.jar dev.quorate.dist.Main --name=a"
                + " --discovery-password=s=s -discovery-password s --discovery-user u:s --discovery-token=s"
                + " --discovery=http://d/s --discovery-proxy http://u:s@p --initial-cluster-token=s"
                + " --discovery-srv=example.org --discovery-password";

        assertThat(String.join(
                        " ", DebugVars.withoutSecrets(List.of(line.split(" "))).toList()))
                .isEqualTo("java --name=a --discovery-password=*** -discovery-password *** --discovery-user ***"
                        + " --discovery-token=*** --discovery=*** --discovery-proxy *** --initial-cluster-token=***"
                        + " --discovery-srv=example.org --discovery-password");
    }

    @Test
    void returnsVariablesOfTheProcess() {
        Page page = get("/debug/vars");

        assertThat(page.headers()).isEqualTo(Map.of("Content-Type", "application/json; charset=utf-8"));
        assertThat(body(page))
                .startsWith("{\n\"cmdline\": [\"")
                .contains(",\n\"file_descriptor_limit\": ", ",\n\"memstats\": {\"Alloc\":")
                .endsWith("\"raft.status\": {\"id\":\"abc\",\"term\":2,\"commit\":9,\"lead\":\"abc\","
                        + "\"raftState\":\"StateLeader\",\"applied\":8}\n}\n");
    }

    @Test
    void rendersMetricsAndProblemsOffTheThreadOfTheProbes() {
        get("/livez");
        assertThat(reports).hasValue(0);
        get("/metrics");
        assertThat(body(get("/problems"))).isEqualTo("{\"problems\":[]}\n");
        assertThat(reports).hasValue(2);
    }

    @Test
    void showsProblemsOnAMetricsPortBeforeTheMemberExists() {
        CompletableFuture<Services> started = new CompletableFuture<>();
        List<Problem> problems =
                List.of(ProblemCode.AUTOPILOT_WAITS.of("<a>", "for \"b\"").withRemedy("c"));
        router = new Router(List.of(StatusRoutes.ofMetricsPort(started, () -> problems, metrics, pool)));
        assertThat(body(get("/problems"))).isEqualTo("""
            {"problems":[{"code":"autopilot.waits","subject":"\\u003ca\\u003e","cause":"for \\"b\\"","remedy":"c",\
            "since":"1970-01-01T00:00:00Z","ended":"","details":""}]}
            """);
        assertThat(Stream.of("/livez", "/metrics", "/readyz", "/health", "/version")
                        .map(path -> get(path).status()))
                .containsExactly(200, 200, 503, 503, 404);

        started.complete(member.services());
        assertThat(get("/readyz").status()).isEqualTo(200);
    }
}
