/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v2;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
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

/** v2 requests run as their caller and within limits. The steps share one server, which has signed tokens. */
@Timeout(180)
class V2CallerIT {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @TempDir
    Path work;

    private String endpoint = "";

    private HttpResponse<String> send(String user, String method, String path, String body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + endpoint + "/v2/" + path))
                .header("Content-Type", "application/x-www-form-urlencoded")
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        if (!user.isEmpty()) {
            request.header(
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8)));
        }
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join();
    }

    private String expect(int status, String user, String method, String path, String body) {
        HttpResponse<String> response = send(user, method, path, body);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
        return response.body();
    }

    @Test
    void actsAsItsCaller() throws IOException, InterruptedException {
        Path key = Files.writeString(work.resolve("key"), "k".repeat(32));
        Path audit = work.resolve("audit.log");
        List<String> flags = List.of(
                "--enable-v2",
                "--bcrypt-cost=4",
                "--audit-log=" + audit,
                "--auth-token=jwt,sign-method=HS256,priv-key=" + key);
        try (ServerProcess server =
                ServerProcess.start(TestPrograms.quorate(), Files.createDirectories(work.resolve("server")), flags)) {
            endpoint = server.endpoint();
            answersLimitsWithClientErrors();
            sendsLargeListingInPieces();
            refusesRequestThatBeganBeforeAuthWasEnabled(server.port());
            refusesUnknownUserBeforeItParsesTheRequest();
            refusesOldPassword();
            writeAsUser();
            server.stop();
        }
        checkAuditLog(Files.readAllLines(audit));
    }

    private void answersLimitsWithClientErrors() {
        expect(201, "", "PUT", "keys/large", "value=" + "x".repeat(1_500_000));
        assertThat(expect(400, "", "PUT", "keys/large", "value=" + "x".repeat(2_000_000)))
                .contains("--max-request-bytes");
        assertThat(expect(400, "", "PUT", "keys" + "/a".repeat(70), "value=1")).contains("--max-txn-ops");
        assertThat(expect(400, "", "GET", "keys" + "/a".repeat(20_000), "")).contains("128 parts");
    }

    private void sendsLargeListingInPieces() {
        List<String> files = List.of("/z/a/1", "/z/a/2", "/z/b", "/z/c/d/1");
        files.forEach(file -> expect(201, "", "PUT", "keys" + file, "value=" + "%00".repeat(20_000)));
        HttpResponse<String> listing = send("", "GET", "keys/z?recursive=true", "");

        assertThat(listing.headers().firstValue("Transfer-Encoding")).contains("chunked");
        assertThat(listing.body()
                        .replace("\\u0000".repeat(20_000), "")
                        .replaceAll(",\"\\w+Index\":\\d+", "")
                        .replace("\"", ""))
                .isEqualTo("{action:get,node:{key:/z,dir:true,nodes:[{key:/z/a,dir:true,nodes:[{key:/z/a/1,value:},"
                        + "{key:/z/a/2,value:}]},{key:/z/b,value:},{key:/z/c,dir:true,nodes:[{key:/z/c/d,dir:true,"
                        + "nodes:[{key:/z/c/d/1,value:}]}]}]}}\n");
    }

    private void refusesRequestThatBeganBeforeAuthWasEnabled(int port) throws IOException {
        String body = "{\"user\":\"late\",\"password\":\"x\",\"roles\":[\"root\"]}";
        expect(201, "", "PUT", "auth/users/root", "{\"user\":\"root\",\"password\":\"old\"}");
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(60_000);
            String head = "PUT /v2/auth/users/late HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: "
                    + body.length() + "\r\n\r\n";
            socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
            expect(
                    201,
                    "",
                    "PUT",
                    "auth/roles/w",
                    "{\"role\":\"w\",\"permissions\":{\"kv\":{\"read\":[\"/app/*\"],\"write\":[\"/app/*\",\"/z/b\"]}}}");
            expect(200, "", "PUT", "auth/users/ann", "{\"user\":\"ann\",\"password\":\"p\",\"roles\":[\"w\"]}");
            expect(200, "", "PUT", "auth/enable", "");
            socket.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));

            assertThat(new String(socket.getInputStream().readNBytes(12), StandardCharsets.UTF_8))
                    .isEqualTo("HTTP/1.1 401");
        }
        assertThat(expect(200, "root:old", "GET", "auth/users", "")).doesNotContain("late");
    }

    private void refusesUnknownUserBeforeItParsesTheRequest() {
        expect(401, "", "PUT", "keys/a", "ttl=x");
        expect(401, "", "GET", "keys" + "/a".repeat(20_000), "");
    }

    private void refusesOldPassword() {
        expect(200, "root:old", "PUT", "auth/users/root", "{\"user\":\"root\",\"password\":\"new\"}");
        expect(401, "root:old", "PUT", "auth/users/x", "{\"user\":\"x\",\"password\":\"x\",\"roles\":[\"root\"]}");
        expect(200, "root:new", "GET", "auth/users", "");
    }

    private void writeAsUser() {
        expect(201, "ann:p", "PUT", "keys/app/x", "value=1");
        expect(412, "ann:p", "PUT", "keys/app/x", "value=2&prevValue=other");
        expect(200, "ann:p", "DELETE", "keys/app?recursive=true", "");
        expect(401, "ann:p", "PUT", "keys/z/b", "value=2&prevValue=other");
        assertThat(expect(200, "ann:p", "PUT", "keys/z/b", "value=2")).endsWith("\"prevNode\":{\"key\":\"/z/b\"}}\n");
    }

    private static void checkAuditLog(List<String> lines) {
        assertThat(lines)
                .allMatch(line -> line.contains("\"client\":\"127.0.0.1:"))
                .noneMatch(line -> line.contains("_v2"));
        assertThat(lines.stream()
                        .filter(line -> line.contains("\"user\":\"ann\"") && line.contains("KV/"))
                        .map(line -> line.replace("\"", "").replaceFirst(".*keys:(.*),outcome:(\\w+).*", "$2 $1")))
                .containsExactly(
                        "ok [{key:/app/x}]",
                        "ok [{key:/app/,range_end:/app0}]",
                        "denied [{key:/z/b}]",
                        "ok [{key:/z/b}]");
    }
}
