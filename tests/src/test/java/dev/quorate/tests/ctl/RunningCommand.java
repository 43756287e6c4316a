/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.SystemTimer;
import dev.quorate.tests.harness.Program;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A command of {@code quoratectl} on a thread of this JVM, whose output can be read while it runs. */
final class RunningCommand implements Console.User, AutoCloseable {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final CompletableFuture<Runnable> onSignal = new CompletableFuture<>();
    private final CompletableFuture<Integer> code = new CompletableFuture<>();
    private final Thread thread;

    RunningCommand(String endpoints, String line, InputStream input) {
        Map<String, String> variables =
                Map.of("ETCDCTL_ENDPOINTS", endpoints, "ETCDCTL_COMMAND_TIMEOUT", "60s", "ETCDCTL_DIAL_TIMEOUT", "60s");
        Console console = new Console(
                input, new Output(out), new Output(err), variables, new SystemTimer(), this, new Resources());
        thread = new Thread(() -> code.completeAsync(
                () -> Programs.named(line.startsWith("etcdctl ") ? "etcdctl" : "quoratectl")
                        .run(List.of(line.replaceFirst("^etcdctl ", "").split(" ")), console),
                Runnable::run));
        thread.setDaemon(true);
        thread.start();
    }

    /** Waits until standard output contains a text, and returns all of it. */
    String awaitOutput(String text) {
        Conditions.await("the output " + text, () -> code.isDone() || output().contains(text));
        assertThat(output()).as(err.toString(UTF_8)).contains(text);
        return output();
    }

    String output() {
        return out.toString(UTF_8);
    }

    String errors() {
        return err.toString(UTF_8);
    }

    /** Waits for the end. */
    Program result() {
        Conditions.await("the end of the command", code::isDone);
        return new Program(code.join(), output(), err.toString(UTF_8));
    }

    /** Acts as SIGTERM does on a command that handles it, and waits for the end. */
    Program signal() {
        Conditions.await("a handler of signals", onSignal::isDone);
        onSignal.join().run();
        return result();
    }

    /** Acts as Ctrl-C in the shell, and waits for the end. */
    @Override
    public void close() {
        thread.interrupt();
        result();
    }

    @Override
    public String askPassword(Console console, String prompt) {
        return console.readPassword();
    }

    @Override
    public boolean isAtTerminal() {
        return false;
    }

    @Override
    public void onEnd(Runnable action) {
        onSignal.complete(action);
    }
}
