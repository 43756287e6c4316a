/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.tests.harness.Program;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** Runs {@code quoratectl doctor} in this JVM. */
record Doctor(String endpoints, List<String> flags) {
    private static final int ATTEMPTS = 8;

    static Doctor at(String endpoints, String... flags) {
        return new Doctor(endpoints, List.of(flags));
    }

    Program run(int seconds) {
        List<String> line =
                new ArrayList<>(List.of("doctor", "--endpoints=" + endpoints, "--command-timeout=" + seconds + "s"));
        line.addAll(flags);
        return run(line);
    }

    private Program run(List<String> line) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        InProcessCtl user = new InProcessCtl(endpoints);
        Console console = new Console(
                InputStream.nullInputStream(), new Output(out), new Output(err), Map.of(), user, user, new Resources());
        int code = Programs.named("quoratectl").run(line, console);
        return new Program(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    /**
     * Returns the output of a run that has exactly these problems, as regular expressions for the start of their lines.
     * The time limit grows with each attempt, so a slow machine or an election only delays the result.
     */
    String finds(String... problems) {
        for (int attempt = 1; ; attempt++) {
            Program result = run(attempt);
            try {
                assertHas(result, problems);
                return result.out();
            } catch (AssertionError e) {
                if (attempt == ATTEMPTS) {
                    throw e;
                }
                Conditions.pause(Duration.ofMillis(100L << attempt));
            }
        }
    }

    /** As {@link #finds}, for a cluster in which all calls end: no answer in the result is late. */
    String settlesOn(String... problems) {
        finds(problems);
        Program result = run(60);
        assertHas(result, problems);
        return result.out().replaceAll("(?m)^recent .*\\n", ""); // a slow startup leaves some
    }

    /** Runs the commands in the remedy of one problem, as a shell would, and returns their last output. */
    String follow(String problem, Path files, String... others) {
        String line = finds(Stream.concat(Stream.of(problem), Stream.of(others)).toArray(String[]::new))
                .lines()
                .filter(one -> one.startsWith("problem " + problem.substring(0, problem.indexOf(']') + 1)))
                .findFirst()
                .orElseThrow();
        assertThat(line).containsPattern("`quoratectl --endpoints=" + endpoints + " .*`");
        String out = "";
        for (String command : line.split("`", -1)[1].split(" && |; ", -1)) {
            List<String> words = List.of(command.substring("quoratectl ".length())
                    .replace("history-", files + "/history-")
                    .split(" "));
            Program result = Conditions.retry(
                    command, () -> run(words), one -> !one.err().contains("unhealthy cluster"));
            assertThat(result.exitCode()).as("%s: %s", command, result).isZero();
            out = result.out();
        }
        return out;
    }

    /**
     * Returns the fewest Raft entries that arise during a run without a problem. Those of the command recur in each
     * run; those of a new cluster, such as its version, or of an election do not.
     */
    long entriesOfARun(Callable<Long> raftIndex) throws Exception {
        long fewest = Long.MAX_VALUE;
        for (int i = 0; i < 5 && fewest > 0; i++) {
            long before = raftIndex.call();
            assertHas(run(60));
            fewest = Math.min(fewest, raftIndex.call() - before);
        }
        return fewest;
    }

    static void assertHas(Program result, String... problems) {
        List<String> lines =
                result.out().lines().filter(line -> line.startsWith("problem ")).toList();
        assertThat(lines).as("%s", result).hasSameSizeAs(problems);
        for (String problem : problems) {
            assertThat(lines)
                    .anyMatch(
                            line -> line.matches("problem " + problem.replace("[", "\\[") + ".*\\. Remedy: .+"),
                            problem);
        }
        assertThat(result.exitCode()).as("%s", result).isEqualTo(problems.length == 0 ? 0 : 1);
        String doubt = result.out().contains("not checked [hashes]") ? ", but not all hashes were compared" : "";
        assertThat(result.out().endsWith("No problem found" + doubt + ".\n")).isEqualTo(problems.length == 0);
    }
}
