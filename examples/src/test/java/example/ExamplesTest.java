/* SPDX-License-Identifier: Apache-2.0 */
package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs each program in a JVM of its own, which must end by itself. */
class ExamplesTest {
    @TempDir
    Path directory;

    @Test
    void configurationView() throws Exception {
        assertEquals(
                List.of("at the start: db1:5432", "after the move: db2:6432", "the first snapshot still has: db1:5432"),
                run(ConfigurationView.class));
    }

    @Test
    void serviceRegistry() throws Exception {
        assertEquals(
                List.of(
                        "services/billing/a is up: [10.0.0.1:8080]",
                        "services/billing/b is up: [10.0.0.1:8080, 10.0.0.2:8080]",
                        "services/billing/a is down: [10.0.0.2:8080]"),
                run(ServiceRegistry.class));
    }

    @Test
    void rateLimiter() throws Exception {
        assertEquals(
                List.of("ada is admitted", "ada is admitted", "ada is rejected", "bob is admitted"),
                run(RateLimiter.class));
    }

    @Test
    void typedFlags() throws Exception {
        assertEquals(
                List.of(
                        "at startup: 20",
                        "ignoring the malformed flag flags/pool-size",
                        "after a typo: 10, and again 10",
                        "after the correction: 30"),
                run(TypedFlags.class));
    }

    @Test
    void shardedStream() throws Exception {
        assertEquals(
                List.of("shards of each instance: {a=2, b=2, c=2}", "shards of each instance: {a=3, b=3}"),
                run(ShardedStream.class));
    }

    @Test
    void electedJob() throws Exception {
        String output = String.join("\n", run(ElectedJob.class));
        // On a slow machine, the leadership may move more often.
        Matcher handover = Pattern.compile("(?s)([abc]) runs the job with token (\\d+)\n"
                        + "(?=.*stopping \\1\n).*(?!\\1)([abc]) runs the job with token (\\d+)\n.*\\3 has taken over.*")
                .matcher(output);
        assertTrue(handover.matches(), output);
        assertTrue(Long.parseLong(handover.group(4)) > Long.parseLong(handover.group(2)), output);
    }

    private List<String> run(Class<?> program) throws Exception {
        Path output = directory.resolve("output");
        Path errors = directory.resolve("errors");
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        Process process = new ProcessBuilder(java, "-cp", System.getProperty("java.class.path"), program.getName())
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile())
                .start();
        try {
            boolean ended = process.waitFor(2, TimeUnit.MINUTES);
            assertTrue(ended && process.exitValue() == 0, Files.readString(output) + Files.readString(errors));
            return Files.readAllLines(output);
        } finally {
            process.destroyForcibly();
        }
    }
}
