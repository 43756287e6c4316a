/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.quorate.Quorate;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the executable jar. All instances of a test append to one file, whose lines are thus in the order of time. */
@Timeout(900)
class ApplicationIT {
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    @TempDir
    Path folder;

    private final List<Process> running = new ArrayList<>();

    @AfterEach
    void stop() throws Exception {
        for (Process each : running) {
            each.destroyForcibly().waitFor();
        }
        System.out.println(output());
    }

    @Test
    void explainsAMissingUrl() throws Exception {
        assertNotEquals(0, start("a", "--spring.main.web-application-type=none").waitFor());
        assertTrue(output().contains("APPLICATION FAILED TO START") && output().contains("quorate.url is not set"));
    }

    @Test
    void runsEmbedded() throws Exception {
        Process application = start("a", "--quorate.url=file:data");
        String actuator = awaitHealthy();
        await(() -> count("a ends its report") > 0 && count("a leads") > 0);
        assertTrue(get(actuator + "/metrics/etcd_server_has_leader").contains("\"value\":1.0"));

        running.remove(application);
        try {
            application.destroy();
            application.waitFor();
        } finally {
            application.destroyForcibly();
        }
        try (Quorate store = Quorate.builder("file:" + folder.resolve("data"))
                .timeLimit(PATIENCE)
                .open()) {
            assertEquals("a", store.get("last-report").orElseThrow().text());
        }
    }

    @Test
    void runsEmbeddedWithAPort() throws Exception {
        start("a", "--quorate.url=mem:?listen-client-urls=http://127.0.0.1:0&advertise-client-urls=http://127.0.0.1:0");
        String actuator = awaitHealthy();
        String url = "http://" + awaitOutput("serving client traffic .*address=(\\S+)\\s");
        try (Quorate client = Quorate.builder(url).timeLimit(PATIENCE).open()) {
            client.put("millis/a", "7");
            await(() -> count("a begins a report of 7 ms") > 0);
        }
        assertTrue(get(url + "/metrics").contains("etcd_server_has_leader 1"));
        assertTrue(get(actuator + "/metrics/grpc_server_handled_total").contains("\"Put\""));
    }

    @Test
    void sharesTheJobAndTheLeadershipOnARemoteStore() throws Exception {
        try (EmbeddedMember member =
                        EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
                Quorate store =
                        Quorate.builder(member.services()).timeLimit(PATIENCE).open()) {
            String url = "--quorate.url=" + member.clientUrls().get(0);
            // The second instance waits for this time. A shorter one could expire on a busy machine.
            String ttl = "--quorate.ttl=30s";
            Process first = start("a", url, ttl);
            awaitHealthy();
            await(() -> count("a leads") > 0);
            start("b", url, ttl, "--spring.main.web-application-type=none");
            await(() -> count("b ends its report") >= 3);

            store.put("millis/a", "3600000");
            await(() -> count("a begins a report of 3600000 ms") > 0);
            await(() -> store.list("locks/coordinator/").count() == 2);
            String beforeTheKill = output();
            running.remove(first);
            first.destroyForcibly().waitFor();

            List<String> steps = beforeTheKill
                    .lines()
                    .filter(line -> line.matches("[ab] (begins|ends) .*"))
                    .toList();
            for (int i = 0; i < steps.size(); i++) {
                String expected =
                        i % 2 == 0 ? "[ab] begins .*" : steps.get(i - 1).charAt(0) + " ends .*";
                assertTrue(steps.get(i).matches(expected), "two reports overlap: " + steps);
            }
            assertFalse(beforeTheKill.contains("b leads"));
            long reports = count("b ends its report");
            await(() -> count("b ends its report") > reports && count("b leads") > 0);
        }
    }

    private Process start(String instance, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-jar",
                Path.of("target", "application.jar").toAbsolutePath().toString(),
                "--instance=" + instance,
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--report.delay=300ms",
                "--quorate.time-limit=" + PATIENCE));
        command.addAll(List.of(options));
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        folder.resolve("output").toFile()));
        builder.environment().keySet().removeIf(name -> name.startsWith("QUORATE_"));
        Process process = builder.start();
        running.add(process);
        return process;
    }

    /** Waits until the first instance reports Quorate as up, and returns the URL of its actuator. */
    private String awaitHealthy() throws Exception {
        String actuator = "http://127.0.0.1:" + awaitOutput("Tomcat started on port (\\d+) ") + "/actuator";
        await(() -> get(actuator + "/health").contains("\"quorate\":{\"status\":\"UP\""));
        return actuator;
    }

    /** Waits until the output matches, and returns the first group. */
    private String awaitOutput(String regex) throws Exception {
        Pattern pattern = Pattern.compile(regex);
        await(() -> pattern.matcher(output()).find());
        return pattern.matcher(output()).results().findFirst().orElseThrow().group(1);
    }

    private void await(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            assertTrue(running.stream().allMatch(Process::isAlive), "an instance has ended");
            Thread.sleep(200);
        }
    }

    private String output() throws IOException {
        return new String(Files.readAllBytes(folder.resolve("output")), StandardCharsets.UTF_8);
    }

    private long count(String line) throws IOException {
        return output().lines().filter(line::equals).count();
    }

    private static String get(String url) throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection) URI.create(url).toURL().openConnection();
        connection.setReadTimeout((int) PATIENCE.toMillis());
        try (InputStream body =
                connection.getResponseCode() < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            return body == null ? "" : new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
