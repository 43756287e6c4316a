/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v2;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * A server with the v2 API. Its responses are converted to a form that is equal for all servers: indexes count from the
 * start of the test, and times, ids and ports are replaced.
 */
final class V2Server implements AutoCloseable {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final String RAW = "RAW ";
    private static final Set<String> IGNORED_HEADERS = Set.of("date", "content-length", "transfer-encoding");
    private static final Set<String> MASKED_HEADERS = Set.of("x-raft-index", "x-raft-term", "x-etcd-cluster-id");
    private static final Pattern NUMBERED_NAME = Pattern.compile("/(\\d{20})");
    private static final Pattern COMPARED_INDEXES = Pattern.compile("\\[(\\d+) != (\\d+)]");

    private final ServerProcess process;
    private final long start;
    private long mark;
    private String credentials = "";

    private V2Server(ServerProcess process) throws IOException, InterruptedException {
        this.process = process;
        Conditions.retry("the cluster version", this::hasClusterVersion, decided -> decided);
        start = index();
    }

    /** Returns whether the version is decided. etcd stores it shortly after its start, which advances its index. */
    private boolean hasClusterVersion() {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + process.endpoint() + "/version"))
                .timeout(Duration.ofSeconds(30))
                .build();
        return !HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .join()
                .body()
                .contains("not_decided");
    }

    static V2Server start(Path program, Path work, String... flags) throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(List.of("--enable-v2", "--name=m1"));
        all.addAll(List.of(flags));
        return new V2Server(ServerProcess.start(program, Files.createDirectories(work), all));
    }

    void signal(String name) throws IOException, InterruptedException {
        process.signal(name);
    }

    String endpoint() {
        return process.endpoint();
    }

    private long index() throws IOException, InterruptedException {
        HttpResponse<String> root = HTTP.send(
                HttpRequest.newBuilder(URI.create("http://" + process.endpoint() + "/v2/keys"))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        return root.headers().firstValueAsLong("X-Etcd-Index").orElseThrow();
    }

    /** Remembers the index of the next write. */
    void mark() throws IOException, InterruptedException {
        mark = index() + 1;
    }

    /** Sends a name and a password, separated by a colon, with all further requests. */
    void logIn(String user) {
        credentials = "Basic " + Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8));
    }

    /** Response in comparable form. */
    record Answer(int status, Map<String, List<String>> headers, Object body) {}

    /** Sends a request of the form {@code METHOD PATH [BODY]}. */
    CompletableFuture<Answer> send(String line) {
        if (line.startsWith(RAW)) {
            return CompletableFuture.completedFuture(sendRaw(line.substring(RAW.length())));
        }
        String[] words = replaceIndexes(line).split(" ", 3);
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + process.endpoint() + words[1]))
                .timeout(Duration.ofSeconds(30));
        if (!credentials.isEmpty()) {
            request.header("Authorization", credentials);
        }
        if (words.length == 3) {
            request.header("Content-Type", "application/x-www-form-urlencoded")
                    .method(words[0], HttpRequest.BodyPublishers.ofString(words[2]));
        } else {
            request.method(words[0], HttpRequest.BodyPublishers.noBody());
        }
        return HTTP.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(response -> answer(response.statusCode(), response.headers(), response.body()));
    }

    /** Sends a request that Java's client would refuse or escape. {@code \xFF} stands for a byte. */
    private Answer sendRaw(String line) {
        List<String> words = Stream.of((line + " ").split(" ", 3))
                .map(word -> Pattern.compile("\\\\x(\\p{XDigit}{2})")
                        .matcher(word.strip())
                        .replaceAll(found ->
                                Matcher.quoteReplacement(Character.toString(Integer.parseInt(found.group(1), 16)))))
                .toList();
        String request = words.get(0) + " " + words.get(1) + " HTTP/1.0\r\nContent-Length: "
                + words.get(2).length() + "\r\nContent-Type: application/x-www-form-urlencoded\r\n\r\n" + words.get(2);
        URI server = URI.create("http://" + process.endpoint());
        try (Socket socket = new Socket(server.getHost(), server.getPort())) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            String[] parts =
                    new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split("\r\n\r\n", 2);
            Map<String, List<String>> headers = new TreeMap<>();
            parts[0].lines()
                    .skip(1)
                    .map(header -> header.split(": ", 2))
                    .forEach(header -> headers.put(header[0].toLowerCase(Locale.ROOT), List.of(header[1])));
            headers.remove("connection");
            int status = Integer.parseInt(parts[0].split(" ", 3)[1]);
            return answer(status, HttpHeaders.of(headers, (name, value) -> true), parts[1]);
        } catch (IOException e) {
            throw new UncheckedIOException(line, e);
        }
    }

    private String replaceIndexes(String line) {
        String absolute = Pattern.compile("@(\\d+)")
                .matcher(line)
                .replaceAll(found -> String.valueOf(start + Long.parseLong(found.group(1))));
        return Pattern.compile("\\^(\\d+)")
                .matcher(absolute)
                .replaceAll(found -> String.valueOf(mark + Long.parseLong(found.group(1))));
    }

    private Answer answer(int status, HttpHeaders received, String content) {
        Map<String, List<String>> headers = new TreeMap<>();
        received.map().forEach((name, values) -> {
            if (name.equals("x-etcd-index")) {
                headers.put(name, List.of(String.valueOf(relative(Long.parseLong(values.get(0))))));
            } else if (!IGNORED_HEADERS.contains(name)) {
                headers.put(name, MASKED_HEADERS.contains(name) ? List.of("#") : values);
            }
        });
        String type = received.firstValue("Content-Type").orElse("");
        Object body = type.equals("application/json") && !content.isEmpty()
                ? comparable("", new Load(LoadSettings.builder().build()).loadFromString(content))
                : text(content);
        return new Answer(status, headers, body);
    }

    private long relative(long index) {
        return index == 0 ? 0 : index - start;
    }

    private Object comparable(String name, Object value) {
        if (value instanceof Map<?, ?> object) {
            Map<String, Object> fields = new TreeMap<>();
            object.forEach((field, part) -> fields.put(String.valueOf(field), comparable(String.valueOf(field), part)));
            return fields;
        }
        if (value instanceof List<?> list) {
            List<Object> parts = new ArrayList<>();
            list.forEach(part -> parts.add(comparable("", part)));
            if (name.equals("nodes")) { // etcd returns them in random order
                parts.sort(Comparator.comparing(String::valueOf));
            }
            return parts;
        }
        if (value instanceof Number number) {
            return switch (name) {
                case "modifiedIndex", "createdIndex", "index" -> relative(number.longValue());
                case "ttl" -> (number.longValue() + 9) / 10 * 10; // a second can pass between write and response
                default -> number;
            };
        }
        return name.equals("expiration") ? "#" : text(String.valueOf(value));
    }

    private String text(String text) {
        String named = NUMBERED_NAME.matcher(text).replaceAll(found -> "/#" + relative(Long.parseLong(found.group(1))));
        String compared = COMPARED_INDEXES
                .matcher(named)
                .replaceAll(found -> "[" + relative(Long.parseLong(found.group(1))) + " != "
                        + relative(Long.parseLong(found.group(2))) + "]");
        return compared.replaceAll("127\\.0\\.0\\.1:\\d+|localhost:\\d+", "HOST")
                .replaceAll("\\b[0-9a-f]{15,16}\\b", "ID");
    }

    @Override
    public void close() {
        process.close();
    }
}
