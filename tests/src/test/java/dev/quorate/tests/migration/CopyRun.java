/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.ctl.Programs;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.io.Progress;
import dev.quorate.ctl.io.Resources;
import dev.quorate.ctl.io.SystemTimer;
import dev.quorate.ctl.io.Timer;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** One run of {@code quoratectl migrate --from}, on a thread of this JVM. */
public final class CopyRun {
    static final int KILLED = 137;

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final CompletableFuture<Runnable> signal = new CompletableFuture<>();
    private final CompletableFuture<Integer> exitCode;
    private final AtomicInteger callsLeft;

    /** Ends the command without its cooperation. */
    private static final class KilledException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /** @param callsMax number of calls to the target after which the command is killed */
    CopyRun(String endpoint, String from, int callsMax, String... flags) {
        this(endpoint, from, callsMax, Duration.ZERO, flags);
    }

    /** @param step time that seems to pass whenever the progress reads the clock */
    CopyRun(String endpoint, String from, int callsMax, Duration step, String... flags) {
        callsLeft = new AtomicInteger(callsMax);
        List<String> line = new ArrayList<>(
                List.of("migrate", "--endpoints=" + endpoint, "--command-timeout=1m", "--from=" + from));
        line.addAll(List.of(flags));
        Console console = new Console(
                InputStream.nullInputStream(),
                new Output(printed),
                new Output(printed),
                Map.of(),
                new KillingTimer(step),
                new SignallingUser(),
                new Resources());
        exitCode = CompletableFuture.supplyAsync(() -> run(line, console), task -> new Thread(task, "copy").start());
    }

    static CopyRun start(Target target, Source source, String... flags) {
        return start(target.url(), source.url(), flags);
    }

    /** Starts a copy to an endpoint from the URL of a v2 source. */
    public static CopyRun start(String endpoint, String from, String... flags) {
        return new CopyRun(endpoint, from, Integer.MAX_VALUE, flags);
    }

    private static int run(List<String> line, Console console) {
        try {
            return Programs.named("quoratectl").run(line, console);
        } catch (KilledException e) {
            return KILLED;
        }
    }

    /** Waits until the command follows changes, and returns false if it has ended instead. */
    public boolean awaitFollowing() {
        Conditions.await("the first listing", () -> hasEnded() || output().contains("copied all keys"));
        return !hasEnded();
    }

    boolean hasEnded() {
        return exitCode.isDone();
    }

    /** Sends the signal, and returns the exit code. */
    public int stop() {
        var _ = signal.thenAccept(Runnable::run);
        Conditions.await("the end of the command", this::hasEnded);
        return exitCode.join();
    }

    /** Ends the command before its next call to the target. */
    int kill() {
        callsLeft.set(0);
        return stop();
    }

    /** Returns all that the command has printed. */
    public String output() {
        return printed.toString(UTF_8);
    }

    /** Kills the command when it sets the time limit of a call, so that no call is in flight. */
    private final class KillingTimer implements Timer {
        private final Timer system = new SystemTimer();
        private final Duration step;
        private final AtomicInteger steps = new AtomicInteger();

        KillingTimer(Duration step) {
            this.step = step;
        }

        @Override
        public long monotonicNanos() {
            if (isCalledBy(frame -> frame.getClassName().equals(Progress.class.getName()))) {
                return steps.incrementAndGet() * step.toNanos();
            }
            boolean beforeCall = isCalledBy(frame -> frame.getMethodName().equals("commandDeadline"));
            if (beforeCall && callsLeft.getAndDecrement() <= 0) {
                throw new KilledException();
            }
            return system.monotonicNanos();
        }

        private static boolean isCalledBy(Predicate<StackWalker.StackFrame> caller) {
            return StackWalker.getInstance().walk(frames -> frames.limit(5).anyMatch(caller));
        }

        @Override
        public long wallMillis() {
            return system.wallMillis();
        }

        @Override
        public void pause(long nanos) throws InterruptedException {
            system.pause(nanos);
        }
    }

    private final class SignallingUser implements Console.User {
        @Override
        public String askPassword(Console console, String prompt) {
            throw new AssertionError(prompt);
        }

        @Override
        public boolean isAtTerminal() {
            return false;
        }

        @Override
        public void onEnd(Runnable action) {
            signal.complete(action);
        }
    }
}
