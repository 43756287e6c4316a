/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.harness;

import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.Timer;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs command lines in this JVM, with a simulated clock. */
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
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        Console console = new Console(
                InputStream.nullInputStream(),
                new Output(text),
                new Output(text),
                Map.of(),
                timer,
                new AbsentUser(),
                new Resources());
        List<String> words = Stream.of(line.split(" "))
                .map(word -> word.replace("DIR", data.toString()))
                .toList();
        int code = Programs.named(words.get(0)).run(words.subList(1, words.size()), console);
        return code + " " + text.toString(StandardCharsets.UTF_8);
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
