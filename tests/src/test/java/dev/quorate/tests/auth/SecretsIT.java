/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import dev.quorate.tests.v3.AuthRequests;
import dev.quorate.tests.v3.Call;
import dev.quorate.tests.v3.Connection;
import dev.quorate.tests.v3.StepResult;
import dev.quorate.wire.etcdserverpb.PutRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Passwords, tokens and keys appear in no output of a server at debug level, in no response, and no password appears in
 * a file.
 */
class SecretsIT {
    private static final String PASSWORD = "first-pass-phrase";
    private static final String WRONG = "wrong-pass-phrase";
    private static final String NEW = "second-pass-phrase";
    private static final String LONG = "long-pass-phrase-".repeat(6);
    private static final String FORGED = "forgedTokenForged.12";
    private static final String KEY = "shared-signing-key";
    private static final String UNUSED = "discovery-pass-phrase";
    private static final String VALUE = "confidential-value";

    @TempDir
    Path folder;

    private final List<String> responses = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(strings = {"simple", "jwt"})
    void showsNoSecret(String tokens) throws IOException, InterruptedException {
        Path key = Files.writeString(folder.resolve("key"), KEY);
        Path work = Files.createDirectory(folder.resolve("work"));
        Path audit = folder.resolve("audit.log");
        List<String> flags = List.of(
                "--log-level=debug",
                "--bcrypt-cost=4",
                "--audit-log=" + audit,
                "--discovery-password=" + UNUSED,
                "--discovery-password",
                UNUSED,
                "--discovery-user=name:" + UNUSED,
                "--auth-token=" + (tokens.equals("jwt") ? "jwt,sign-method=HS256,priv-key=" + key : tokens));
        Map<String, String> places = new LinkedHashMap<>();
        List<String> secrets =
                new ArrayList<>(List.of(PASSWORD, WRONG, NEW, LONG, FORGED, KEY, VALUE, UNUSED, "$2a$04$"));
        try (ServerProcess server = ServerProcess.start(TestPrograms.quorate(), work, flags);
                Connection connection = new Connection(server.endpoint())) {
            secrets.addAll(useSecrets(new LoginClient(connection)));
            places.put("metrics", page(server, "/metrics"));
            places.put("variables", page(server, "/debug/vars"));
        }
        places.put("log", Files.readString(work.resolve("log")));
        places.put("audit log", Files.readString(audit));
        places.put("responses", String.join("\n", responses));
        assertThat(places.get("log")).contains("\"level\":\"debug\"");
        assertThat(places.get("audit log")).contains("Authenticate", "UserChangePassword", "denied");
        assertThat(places.get("metrics")).contains("quorate_auth_password_checks_total");
        assertThat(places.get("variables")).contains("--discovery-password=***");
        assertThat(secrets).hasSizeGreaterThan(10);
        places.forEach((place, text) -> {
            for (String secret : secrets) {
                assertThat(text.contains(secret))
                        .as("%s in the %s", secret, place)
                        .isFalse();
            }
        });
        checkFiles(work.resolve("data"));
    }

    /** Makes right and wrong requests that contain secrets. Returns the tokens. */
    private List<String> useSecrets(LoginClient client) {
        client.enable(PASSWORD);
        List<String> tokens = new ArrayList<>(List.of(client.logIn("root", PASSWORD), client.logIn("root", PASSWORD)));
        String root = tokens.get(0);
        keep(client.tryLogIn("root", WRONG));
        keep(client.tryLogIn("nobody", WRONG));
        keep(client.send(AuthRequests.add("alice", WRONG), root));
        keep(client.send(AuthRequests.add("alice", WRONG), root));
        keep(client.send(AuthRequests.add("bob", LONG), root));
        keep(client.send(AuthRequests.changePassword("alice", NEW), root));
        keep(client.send(AuthRequests.changePassword("nobody", NEW), root));
        tokens.add(client.logIn("alice", NEW));
        keep(client.send(AuthRequests.changePassword("root", NEW), tokens.get(2)));
        Call put = Call.of(
                Call.PUT,
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setValue(ByteString.copyFromUtf8(VALUE))
                        .build());
        for (String token : List.of(root, tokens.get(2), FORGED, "")) {
            keep(client.send(put, token));
        }
        keep(client.connection().call(put.withHeader("authorization", "Bearer " + FORGED)));
        return tokens;
    }

    private void keep(StepResult result) {
        responses.add(result.text());
    }

    private static String page(ServerProcess server, String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + server.endpoint() + path))
                .build();
        return HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }

    /** Checks the files of the data directory, which contain values, hashes and simple tokens, but no password. */
    private static void checkFiles(Path data) throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String content = Files.readString(file, StandardCharsets.ISO_8859_1);
                for (String secret : List.of(PASSWORD, WRONG, NEW, LONG, KEY)) {
                    assertThat(content.contains(secret))
                            .as("%s in %s", secret, file)
                            .isFalse();
                }
            }
        }
    }
}
