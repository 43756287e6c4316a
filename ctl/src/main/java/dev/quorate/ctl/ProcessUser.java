/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl;

import dev.quorate.api.error.EtcdError;
import dev.quorate.ctl.io.ChildProcess;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Output;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jline.utils.Signals;

/** Terminal and signals of the process, through which the user interacts with a command. */
final class ProcessUser implements Console.User {
    private static final int SIGINT = 2;
    private static final int SIGTERM = 15;

    /** Signals within this time count as one: {@code timeout} signals both the process and its group. */
    private static final int ECHO_MILLIS = 100;

    private static final int NOTICE_MILLIS = 900;

    private final List<Thread> hooks = new ArrayList<>();

    @Override
    @SuppressWarnings("SystemConsoleNull") // the launcher sets jdk.console, so that it is null without a terminal
    public String askPassword(Console console, String prompt) {
        java.io.Console terminal = System.console();
        if (terminal != null) {
            char[] password = terminal.readPassword("%s", prompt); // standard output is a terminal, and no pipe
            return password == null ? "" : new String(password);
        }
        Thread echo = new Thread(() -> stty("echo"), "echo"); // also for Ctrl-C
        Runtime.getRuntime().addShutdownHook(echo);
        stty("-echo");
        try {
            console.err().print(prompt).flush();
            return console.readPassword();
        } finally {
            stty("echo");
            Runtime.getRuntime().removeShutdownHook(echo);
            console.err().print("\n").flush();
        }
    }

    /** The JDK has no console if only the input is a terminal. Without a terminal, stty fails, and nothing echoes. */
    private static void stty(String mode) {
        try {
            ChildProcess.await(new ProcessBuilder("stty", mode)
                    .redirectInput(Redirect.INHERIT)
                    .redirectError(Redirect.DISCARD)
                    .start());
        } catch (IOException _) {
            // Windows has no stty.
        }
    }

    @Override
    public boolean isAtTerminal() {
        return System.getenv("QUORATE_INTERACTIVE") != null;
    }

    @Override
    public synchronized void onEnd(Runnable action) {
        Thread hook = new Thread(() -> end(action), "signal");
        try {
            Runtime.getRuntime().addShutdownHook(hook);
        } catch (IllegalStateException e) { // the signal has arrived already
            throw EtcdError.CONTEXT_CANCELED.exception();
        }
        hooks.add(hook);
    }

    @Override
    public synchronized boolean removeEndActions() {
        try {
            hooks.forEach(Runtime.getRuntime()::removeShutdownHook);
            hooks.clear();
            return true;
        } catch (IllegalStateException e) {
            return false;
        }
    }

    /**
     * Runs an action, and then blocks: the JVM would end after its hooks, with the exit code of the signal. The main
     * thread ends the process when the command has returned.
     */
    private static void end(Runnable action) {
        action.run();
        CountDownLatch never = new CountDownLatch(1);
        try {
            never.await(ECHO_MILLIS, TimeUnit.MILLISECONDS);
            Signals.register("INT", () -> abort(SIGINT));
            Signals.register("TERM", () -> abort(SIGTERM));
            never.await(NOTICE_MILLIS, TimeUnit.MILLISECONDS);
            Output.forMessages(new FileOutputStream(FileDescriptor.err))
                    .println("waiting for the command to finish; a second signal ends it at once")
                    .flush();
            never.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends the process and the programs that it has started, which must not continue without their lock. */
    private static void abort(int signal) {
        ProcessHandle.current().descendants().toList().forEach(ProcessHandle::destroyForcibly);
        Runtime.getRuntime().halt(128 + signal);
    }
}
