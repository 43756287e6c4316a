/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.SystemTimer;
import dev.quorate.ctl.io.Timer;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs command lines in this JVM. Each instance has a simulated clock. */
public final class CommandLines {
    private final Runnable onPause;
    private long nanos;

    /** Creates a runner with a callback for each pause of a command. */
    public CommandLines(Runnable onPause) {
        this.onPause = onPause;
    }

    /** Returns the length of all pauses. */
    public long pausedNanos() {
        return nanos;
    }

    /** Returns the exit code and the output of a command line, in which DIR is the data directory. */
    public String run(String line, Path data) {
        Timer timer = new Timer() {
            @Override
            public void pause(long duration) {
                nanos += duration;
                onPause.run();
            }

            @Override
            public long monotonicNanos() {
                return nanos;
            }

            @Override
            public long wallMillis() {
                return 0;
            }
        };
        List<String> words = Stream.of(line.split(" "))
                .map(word -> word.replace("DIR", data.toString()))
                .toList();
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        int code = run(words, Map.of(), "", timer, text, text);
        return code + " " + text.toString(StandardCharsets.UTF_8);
    }

    /** Runs a command on the system clock, with environment variables and a text as standard input. */
    public static Program runInRealTime(List<String> words, Map<String, String> variables, String input) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int code = run(words, variables, input, new SystemTimer(), out, err);
        return new Program(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    private static int run(
            List<String> words,
            Map<String, String> variables,
            String input,
            Timer timer,
            OutputStream out,
            OutputStream err) {
        Console console = new Console(
                new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)),
                new Output(out),
                new Output(err),
                variables,
                timer,
                new AbsentUser(),
                new Resources());
        return Programs.named(words.get(0)).run(words.subList(1, words.size()), console);
    }

    private static final class AbsentUser implements Console.User {
        @Override
        public String askPassword(Console console, String prompt) {
            return "";
        }

        @Override
        public boolean isAtTerminal() {
            return false;
        }

        @Override
        public void onEnd(Runnable action) {}
    }
}
