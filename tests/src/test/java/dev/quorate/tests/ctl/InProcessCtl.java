/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.ctl;

import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.SystemTimer;
import dev.quorate.ctl.io.Timer;
import dev.quorate.tests.harness.Program;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/**
 * Runs {@code quoratectl} in this JVM, with pipes as its streams.
 *
 * @param endpoint address of the server
 * @param beforeCall runs on the thread of the command each time it reads the clock, as it does before each call
 */
record InProcessCtl(String endpoint, Runnable beforeCall) implements Console.User, Timer {
    private static final Timer CLOCK = new SystemTimer();
    private static final ThreadLocal<Boolean> IS_COMMAND = ThreadLocal.withInitial(() -> false);

    InProcessCtl(String endpoint) {
        this(endpoint, () -> {});
    }

    Program run(String line, String input) {
        return run(line, new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
    }

    Program run(String line, InputStream input) {
        return run(line, input, new ByteArrayOutputStream());
    }

    Program run(String line, InputStream input, ByteArrayOutputStream out) {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Map<String, String> environment = Map.of("ETCDCTL_ENDPOINTS", endpoint, "ETCDCTL_COMMAND_TIMEOUT", "60s");
        Console console =
                new Console(input, new Output(out), new Output(err), environment, this, this, new Resources());
        IS_COMMAND.set(true);
        try {
            int code = Programs.named("quoratectl").run(List.of(line.split(" ")), console);
            return new Program(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
        } finally {
            IS_COMMAND.remove();
        }
    }

    @Override
    public long monotonicNanos() {
        if (IS_COMMAND.get()) {
            beforeCall.run();
        }
        return CLOCK.monotonicNanos();
    }

    @Override
    public long wallMillis() {
        return CLOCK.wallMillis();
    }

    @Override
    public void pause(long nanos) throws InterruptedException {
        CLOCK.pause(nanos);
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
    public void onEnd(Runnable action) {}
}
