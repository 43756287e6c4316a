/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Quorate;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Prefix quotas on each way into the store, and the permissions for their usage. */
@Timeout(120)
class PrefixQuotaIT {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final String FULL = "prefix quota exceeded: /a/b/ is limited to 1 keys";

    @TempDir
    Path work;

    private String endpoint = "";
    private String token = "";

    private Path rules() throws IOException {
        return Files.writeString(work.resolve("rules"), "reject each-child /a/ keys=1\nend\n");
    }

    private String expect(int status, String method, String path, String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + endpoint + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
        if (!token.isEmpty()) {
            request.header("Authorization", token);
        }
        HttpResponse<String> response = HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join();
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        return response.body();
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private void logIn(String user) {
        token = expect(200, "POST", "/v3/auth/authenticate", "{'name':'" + user + "','password':'p'}")
                .replaceAll("(?s).*\"token\":\"([^\"]+)\".*", "$1");
    }

    @Test
    void rejectsEachKindOfWriteAndShowsTheUsageOnlyToRoot() throws IOException, InterruptedException {
        List<String> flags = List.of("--enable-v2", "--bcrypt-cost=4", "--prefix-quota-file=" + rules());
        String put = "{'key':'" + base64("/a/b/2") + "'}";
        try (ServerProcess server =
                ServerProcess.start(TestPrograms.quorate(), Files.createDirectories(work.resolve("server")), flags)) {
            endpoint = server.endpoint();
            expect(201, "PUT", "/v2/keys/a/b/1?value=x", "");
            assertThat(expect(400, "PUT", "/v2/keys/a/b/2?value=x", "")).contains(FULL);
            assertThat(expect(400, "POST", "/v3/kv/put", put)).contains(FULL);
            expect(400, "PUT", "/v2/keys/a/b/2?value=x&ttl=86400", "");
            Conditions.await(
                    "no lease",
                    () -> !expect(200, "POST", "/v3/lease/leases", "{}").contains("\"ID\""));
            assertThat(expect(400, "PUT", "/v2/keys/a/b/3?dir=true", "")).contains("_v2/a/b/ is limited to 1 keys");
            expect(200, "PUT", "/v2/keys/a/b/1?value=y", "");
            expect(200, "POST", "/v3/kv/put", "{'key':'" + base64("/a/d/e/f/g") + "'}");
            expect(200, "DELETE", "/v2/keys/a/d/e/f/g", "");
            expect(200, "DELETE", "/v2/keys/a/d?recursive=true", "");
            expect(200, "DELETE", "/v2/keys/a/b/1", "");
            expect(201, "PUT", "/v2/keys/a/b/1?value=x", "");
            expect(200, "POST", "/v3/lease/grant", "{'ID':7,'TTL':600}");
            String name = "{'lease':7,'name':'" + base64("/a/b") + "'}";
            assertThat(expect(400, "POST", "/v3/lock/lock", name)).contains(FULL);
            assertThat(expect(400, "POST", "/v3/election/campaign", name)).contains(FULL);
            assertThat(expect(200, "GET", "/quotas?key=" + base64("/a/b/x") + "&key=" + base64("/a/c/x"), ""))
                    .contains("\"text\":\"/a/b/\",\"keys\":1,\"bytes\":7", "\"text\":\"/a/c/\",\"keys\":0");
            expect(400, "GET", "/quotas?key=!", "");

            expect(200, "POST", "/v3/auth/user/add", "{'name':'root','password':'p'}");
            expect(200, "POST", "/v3/auth/user/add", "{'name':'guest','password':'p'}");
            expect(200, "POST", "/v3/auth/user/grant", "{'user':'root','role':'root'}");
            expect(200, "POST", "/v3/auth/enable", "{}");
            expect(401, "GET", "/quotas", "");
            assertThat(expect(200, "GET", "/problems", ""))
                    .contains("quota.prefix")
                    .doesNotContain("/a/");
            assertThat(expect(200, "GET", "/metrics", ""))
                    .contains("used_ratio{line=\"1\"} 1")
                    .doesNotContain("/a/");
            logIn("guest");
            expect(403, "GET", "/quotas", "");
            assertThat(expect(403, "POST", "/v3/kv/put", put)).doesNotContain("quota");
            logIn("root");
            assertThat(expect(200, "GET", "/quotas", "")).contains("/a/b/");
            assertThat(expect(200, "GET", "/problems", "")).contains("/a/b/ has 1 of 1 keys");
            server.stop();
        }
    }

    @Test
    void limitsAnEmbeddedStoreAndRejectsAWrongFileAtStartup() throws IOException {
        Path rules = rules();
        String url = "mem:?prefix-quota-file=" + rules;
        try (Quorate store = Quorate.open(url)) {
            store.put("/a/b/1", "x");
            assertThatThrownBy(() -> store.put("/a/b/2", "x")).hasMessageContaining(FULL);
            assertThatThrownBy(() -> store.lock("/a/b")).hasMessageContaining(FULL);
            store.delete("/a/b/1");
            store.put("/a/b/2", "x");
        }
        Files.writeString(rules, "\nreject prefix /a/* keys=1\nend\n");
        assertThatThrownBy(() -> Quorate.open(url)).hasMessageContaining(rules + ": line 2: expected a prefix");
    }
}
