/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.harness.ServerProcess;
import dev.quorate.tests.harness.TestPrograms;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Sends the requests of {@code gateway.txt} to real etcd and to Quorate, and compares status, headers and body. */
class GatewayIT {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Set<String> IGNORED_HEADERS = Set.of("date", "content-length", "transfer-encoding");
    private static final Pattern LINE = Pattern.compile(
            "(?:([A-Z]+) )?(?:@(\\w+) )?(?:([A-Z][\\w-]+)=(\\S+) )?(?:(\\d)> )?(\\S+)(?: (.*))?", Pattern.DOTALL);

    /** A string, or spaces, which etcd writes between some fields. */
    private static final Pattern TOKEN = Pattern.compile("(\"(?:[^\"\\\\]++|\\\\.)*+\")|\\s+");

    /** Values that differ between two clusters: identities, sizes, positions in the log, ports, and time left. */
    private static final Pattern DIFFERENT = Pattern.compile("(?<=\"(?:cluster_id|member_id|raft_term|leader|raftIndex"
            + "|raftTerm|raftAppliedIndex|dbSize|dbSizeInUse|token|remaining_bytes|blob)\":)\"[^\"]*\""
            + "|(?<=\"ID\":)\"\\d{12,}\"|(?<=127.0.0.1:)\\d{2,}|\\d\\d(?=\",\"grantedTTL\")");

    /** Text of a syntax error, which each JSON library words differently. */
    private static final Pattern SYNTAX_ERROR = Pattern.compile(
            "(?<=\"message\":\")(?:invalid JSON: |invalid character |invalid escape sequence "
                    + "|(?:proto: )?unexpected EOF|proto: syntax error [^\"]*invalid escape code)(?:[^\"\\\\]++|\\\\.)*+");

    private static final Pattern MEMBERS = Pattern.compile("(?<=\"members\":\\[)\\{.*\\}(?=\\])");

    @TempDir
    static Path work;

    /** A server with the values that later requests use. */
    private record Server(ServerProcess process, Map<String, String> values) implements AutoCloseable {
        static Server start(Path program, String name) throws IOException, InterruptedException {
            Path folder = Files.createDirectories(work.resolve(name));
            return new Server(
                    ServerProcess.start(program, folder, List.of("--bcrypt-cost=4", "--cors=*")), new HashMap<>());
        }

        /** Returns status, headers and body of a response, without the values that differ between clusters. */
        List<String> send(String line) throws IOException, InterruptedException {
            Matcher parts = LINE.matcher(line);
            assertThat(parts.matches()).as(line).isTrue();
            String path = parts.group(6);
            String body = Objects.requireNonNullElse(parts.group(7), "").replace('¶', '\n');
            for (Map.Entry<String, String> value : values.entrySet()) {
                body = body.replace("$" + value.getKey(), value.getValue());
            }
            HttpRequest.Builder request = HttpRequest.newBuilder(
                            URI.create("http://" + process.endpoint() + (path.startsWith("/") ? path : "/v3/" + path)))
                    .timeout(Duration.ofSeconds(20))
                    .method(Objects.requireNonNullElse(parts.group(1), "POST"), BodyPublishers.ofString(body));
            if (parts.group(2) != null) {
                request.header("Authorization", values.get(parts.group(2)));
            }
            if (parts.group(3) != null) {
                request.header(parts.group(3), parts.group(4));
            }
            HttpResponse<InputStream> response = HTTP.send(request.build(), BodyHandlers.ofInputStream());
            int linesMax = parts.group(5) == null ? Integer.MAX_VALUE : Integer.parseInt(parts.group(5));
            String text = read(response.body(), linesMax);
            rememberAll(path, body, text);
            Map<String, List<String>> headers = new TreeMap<>(response.headers().map());
            headers.keySet().removeAll(IGNORED_HEADERS);
            return List.of(response.statusCode() + " " + headers, mask(path, text));
        }

        @Override
        public void close() {
            process.close();
        }

        private static String read(InputStream body, int linesMax) throws IOException {
            List<String> lines = new ArrayList<>();
            try (BufferedReader reader = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8))) {
                String line = "";
                while (lines.size() < linesMax && line != null) {
                    line = reader.readLine();
                    lines.add(String.valueOf(line));
                }
            }
            return String.join("\n", lines);
        }

        private void rememberAll(String path, String request, String response) {
            remember("leader", "\"leader\":\\s*(\\{.*?\\})", response);
            remember("member", "\"member\":\\s*\\{\"ID\":\"(\\d+)\"", response);
            if (path.equals("auth/authenticate")) {
                Matcher user = Pattern.compile("\"name\":\"(\\w+)\"").matcher(request);
                assertThat(user.find()).isTrue();
                remember(user.group(1), "\"token\":\"([^\"]+)\"", response);
            }
        }

        private void remember(String name, String pattern, String response) {
            Matcher value = Pattern.compile(pattern).matcher(response);
            if (value.find()) {
                values.put(name, value.group(1));
            }
        }

        private static String mask(String path, String body) {
            String compact = TOKEN.matcher(body.replace('\u00a0', ' '))
                    .replaceAll(token -> token.group(1) == null ? "" : Matcher.quoteReplacement(token.group(1)));
            String masked = DIFFERENT
                    .matcher(SYNTAX_ERROR.matcher(compact).replaceAll("syntax error"))
                    .replaceAll("?");
            if (path.startsWith("cluster/")) {
                return maskEffectsOfMemberIds(masked);
            }
            return path.equals("maintenance/hash") ? masked.replaceAll("\"hash\":\\d+", "\"hash\":?") : masked;
        }

        /**
         * The id of a new member depends on the current second. It decides the order of the members, and whether a
         * repeated addition is refused for its id or for its URLs.
         */
        private static String maskEffectsOfMemberIds(String body) {
            return MEMBERS.matcher(body)
                    .replaceAll(members -> Matcher.quoteReplacement(
                            Arrays.stream(members.group().split("(?<=\\}),"))
                                    .sorted()
                                    .collect(Collectors.joining(","))))
                    .replace("member ID already exist", "Peer URLs already exists");
        }
    }

    /** Collects the messages of a WebSocket. */
    private record Messages(BlockingQueue<String> received, StringBuilder text) implements WebSocket.Listener {
        @Override
        public @Nullable CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
            text.append(part);
            if (last) {
                received.add(text.toString());
                text.setLength(0);
            }
            socket.request(1);
            return null;
        }

        String next() throws InterruptedException {
            return Server.mask("watch", String.valueOf(received.poll(20, TimeUnit.SECONDS)));
        }
    }

    /** Watches a key over a WebSocket, first without a valid token, while authentication is enabled. */
    private static List<String> watchOverWebSocket(Server server) throws IOException, InterruptedException {
        server.send("auth/enable {}");
        server.send("auth/authenticate {\"name\":\"root\",\"password\":\"r\"}");
        List<String> responses = new ArrayList<>();
        for (String token : List.of("nonsense", server.values().get("root"))) {
            Messages messages = new Messages(new LinkedBlockingQueue<>(), new StringBuilder());
            WebSocket socket = HTTP.newWebSocketBuilder()
                    .subprotocols("Bearer", token)
                    .buildAsync(URI.create("ws://" + server.process().endpoint() + "/v3/watch"), messages)
                    .join();
            responses.add(socket.getSubprotocol());
            socket.sendText("{\"create_request\":{\"key\":\"d3M=\"}}", true).join();
            responses.add(messages.next());
            server.send("@root kv/put {\"key\":\"d3M=\",\"value\":\"MQ==\"}");
            if (!token.equals("nonsense")) {
                responses.add(messages.next());
            }
            socket.abort();
        }
        return responses;
    }

    @Test
    void respondsLikeRealEtcd() throws IOException, InterruptedException {
        Map<String, List<String>> expected = new TreeMap<>();
        Map<String, List<String>> actual = new TreeMap<>();
        int number = 0;
        try (Server real = Server.start(TestPrograms.etcdProgramOrSkip("etcd"), "real");
                Server quorate = Server.start(TestPrograms.quorate(), "quorate")) {
            for (String line : lines()) {
                String name = "%03d %s".formatted(++number, line);
                expected.put(name, real.send(line));
                actual.put(name, quorate.send(line));
            }
            expected.put("WebSocket", watchOverWebSocket(real));
            actual.put("WebSocket", watchOverWebSocket(quorate));
            String longPut = "kv/put {\"key\":\"YQ==\",\"value\":\"" + "A".repeat(200_000);
            for (String caller : List.of("", "Authorization=nonsense ", "@root ")) {
                expected.put("long request " + caller, real.send(caller + longPut + "\"}"));
                actual.put("long request " + caller, quorate.send(caller + longPut + "\"}"));
            }
            assertThat(quorate.send(longPut).get(1))
                    .as("refused before its end")
                    .contains("user name is empty");
        }
        assertThat(number).isGreaterThan(200);
        actual.entrySet().removeIf(response -> expected.remove(response.getKey(), response.getValue()));
        assertThat(actual).isEqualTo(expected);
    }

    private static List<String> lines() throws IOException {
        try (InputStream file = Objects.requireNonNull(GatewayIT.class.getResourceAsStream("gateway.txt"))) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .toList();
        }
    }
}
