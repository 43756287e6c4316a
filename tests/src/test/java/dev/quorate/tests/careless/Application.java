/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.careless;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A process of {@link CarelessProgram}, and what it has reported. */
final class Application implements AutoCloseable {
    /** A write under the lock, with the fencing token of its holder. */
    record Write(String key, long revision, long token) {}

    private static final int LAST_LINES = 60;

    private final String name;
    private final Path log;
    private final Process process;
    private final Thread reader = new Thread(this::read, "application-output");
    private final Queue<Write> acknowledged = new ConcurrentLinkedQueue<>();
    private final Queue<Write> stored = new ConcurrentLinkedQueue<>();
    private final Queue<String> answers = new ConcurrentLinkedQueue<>();

    /** Starts it. The launcher is the command up to the class path, and the folder gets the log. */
    Application(List<String> launcher, String url, String name, Path folder) throws IOException {
        this.name = name;
        this.log = folder.resolve(name + ".log");
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of(
                "-Djava.io.tmpdir=" + Files.createDirectories(folder.resolve("tmp")),
                "-cp",
                System.getProperty("java.class.path"),
                CarelessProgram.class.getName(),
                url,
                name));
        process = new ProcessBuilder(command).redirectError(log.toFile()).start();
        reader.start();
    }

    private void read() {
        try (BufferedReader lines = process.inputReader(UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] words = line.split(" ", -1);
                switch (words[0]) {
                    case "acknowledged" -> acknowledged.add(write(words));
                    case "stored" -> stored.add(write(words));
                    case "opened", "refused", "done" -> answers.add(line);
                    default -> System.out.println(name + ": " + line);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Write write(String[] words) {
        return new Write(words[1], Long.parseLong(words[2]), Long.parseLong(words[3]));
    }

    /** Returns the next answer. The first one is "opened", or "refused" with the cause. */
    String answer() {
        Conditions.await("an answer of " + name, () -> !answers.isEmpty() || !reader.isAlive());
        assertThat(answers).as("the answer of %s, which has exited", name).isNotEmpty();
        return answers.remove();
    }

    /** Runs a command, and returns its failure, or the empty text. */
    String run(String command) throws IOException {
        process.getOutputStream().write((command + "\n").getBytes(UTF_8));
        process.getOutputStream().flush();
        return answer().substring("done ".length());
    }

    /** Waits until calls and recipes work, and the writer has had further writes acknowledged. */
    void awaitWorking() {
        Conditions.retry("a working store in " + name, () -> run("check"), String::isEmpty);
        int before = acknowledged.size();
        Conditions.await("writes of " + name + " under the lock", () -> acknowledged.size() >= before + 5);
    }

    List<Write> acknowledged() {
        return List.copyOf(acknowledged);
    }

    /** Returns the writes that the store has. */
    List<Write> stored() {
        Conditions.retry(
                "the keys of " + name,
                () -> {
                    stored.clear();
                    return run("list");
                },
                String::isEmpty);
        return List.copyOf(stored);
    }

    /** Lets the application close its store and exit. */
    void stop() throws IOException {
        process.getOutputStream().close();
        Conditions.await("the exit of " + name, () -> !process.isAlive() && !reader.isAlive());
        assertThat(process.exitValue()).as("exit code of " + name).isZero();
    }

    /** Prints the threads of the process, if it still runs, and the end of its log. */
    void printState() {
        try {
            if (process.isAlive()) {
                String jcmd =
                        Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
                Process dump = Conditions.killedAfterLimit(
                        new ProcessBuilder(jcmd, Long.toString(process.pid()), "Thread.print")
                                .redirectErrorStream(true)
                                .start());
                System.out.println("threads of " + name + ": "
                        + new String(dump.getInputStream().readAllBytes(), UTF_8));
            }
            List<String> lines = Files.readAllLines(log);
            lines.subList(Math.max(0, lines.size() - LAST_LINES), lines.size())
                    .forEach(line -> System.out.println("log of " + name + ": " + line));
        } catch (IOException e) {
            System.out.println("cannot read the state of " + name + ": " + e);
        }
    }

    @Override
    public void close() {
        process.toHandle().destroyForcibly(); // leaves the output readable
        Conditions.await("the end of " + name, () -> !process.isAlive() && !reader.isAlive());
    }
}
