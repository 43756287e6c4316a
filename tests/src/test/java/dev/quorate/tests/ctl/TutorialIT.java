/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Ports;
import dev.quorate.tests.harness.TestPrograms;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the {@code sh} blocks of {@code docs/tutorial.md} in one shell, on free ports. The output of each must match the
 * {@code text} block that follows it, or be empty if there is none.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(600)
class TutorialIT {
    private static final Duration STEP_LIMIT = Duration.ofSeconds(90);
    private static final Duration POLL = Duration.ofMillis(20);
    private static final String ANY = "…";
    private static final Pattern PORT = Pattern.compile("\\b23(79|80)\\d\\b");
    private static final Pattern STEP =
            Pattern.compile("(?ms)(?<!skips the next block -->\n)^```sh\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?");

    @TempDir
    Path work;

    private record Step(String commands, String output) {
        /** An ellipsis stands for any text in a line. On a line of its own, it stands for any number of lines. */
        Pattern expected() {
            return Pattern.compile(output.lines()
                    .map(line ->
                            line.equals(ANY) ? "(.*\n)*" : Pattern.quote(line).replace(ANY, "\\E.*\\Q") + "\n")
                    .collect(Collectors.joining()));
        }
    }

    @Test
    void printsTheOutputThatThePageShows() throws IOException {
        Path terminal = work.resolve("terminal");
        ProcessBuilder builder = new ProcessBuilder("bash")
                .directory(Files.createDirectory(work.resolve("shell")).toFile())
                .redirectErrorStream(true)
                .redirectOutput(terminal.toFile());
        Path programs = TestPrograms.quorate().resolveSibling("../bin").normalize();
        builder.environment().put("PATH", programs + ":" + System.getenv("PATH"));
        builder.environment().put("ETCDCTL_DIAL_TIMEOUT", "20s"); // includes the login, which is slow on a busy machine
        List<Step> steps = steps();
        Process shell = builder.start();
        try {
            int checked = 0;
            for (Step step : steps) {
                checked += run(step, shell.outputWriter(UTF_8), terminal, checked);
            }
            Conditions.await(
                    "the exit of all programs",
                    () -> shell.descendants().findAny().isEmpty());
        } finally {
            List<ProcessHandle> programsLeft = shell.descendants().toList();
            shell.destroyForcibly().onExit().join();
            programsLeft.forEach(ProcessHandle::destroyForcibly);
        }
    }

    private static List<Step> steps() throws IOException {
        Map<String, String> ports = new HashMap<>();
        String page = PORT.matcher(Files.readString(Path.of("../docs/tutorial.md")))
                .replaceAll(port -> ports.computeIfAbsent(port.group(), _ -> String.valueOf(Ports.next())));
        List<Step> steps = STEP.matcher(page)
                .results()
                .map(found -> new Step(found.group(1), Objects.requireNonNullElse(found.group(2), "")))
                .toList();
        assertThat(steps).hasSizeGreaterThan(20);
        assertThat(steps.stream().filter(step -> !step.output().isEmpty()))
                .as("steps with a text block")
                .hasSize((int) page.lines().filter("```text"::equals).count());
        return steps;
    }

    /** Returns the length of the step's output. Waits for it, because a background job prints after its block ends. */
    private int run(Step step, Writer shell, Path terminal, int offset) throws IOException {
        Path done = work.resolve("done");
        Files.deleteIfExists(done);
        shell.write("{\n" + step.commands() + "} < /dev/null; : > ../done\n");
        shell.flush();
        Pattern expected = step.expected();
        Conditions.holdsWithin(
                STEP_LIMIT,
                POLL,
                () -> Files.exists(done)
                        && expected.matcher(read(terminal, offset)).matches());
        String output = read(terminal, offset);
        assertThat(output).as(step.commands()).matches(expected);
        assertThat(done).as(step.commands()).exists();
        return output.length();
    }

    private static String read(Path terminal, int offset) throws IOException {
        return new String(Files.readAllBytes(terminal), UTF_8).substring(offset);
    }
}
