/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl;

import dev.quorate.api.error.EtcdError;
import dev.quorate.ctl.io.Console;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Terminal and signals of the process, through which the user interacts with a command. */
final class ProcessUser implements Console.User {
    private static final int END_SECONDS_MAX = 30;

    @Override
    @SuppressWarnings("SystemConsoleNull") // the launcher sets jdk.console, so that it is null without a terminal
    public String askPassword(Console console, String prompt) {
        console.out().print(prompt).flush();
        java.io.Console terminal = System.console();
        if (terminal != null) {
            char[] password = terminal.readPassword();
            return password == null ? "" : new String(password);
        }
        String password = console.readPassword();
        console.out().print("\n");
        return password;
    }

    @Override
    public boolean isAtTerminal() {
        return System.getenv("QUORATE_INTERACTIVE") != null;
    }

    /** The JVM ends after its hooks, but with the exit code of the signal. So the hook waits for the command to end. */
    @Override
    public void onEnd(Runnable action) {
        Runnable hook = () -> {
            action.run();
            try {
                new CountDownLatch(1).await(END_SECONDS_MAX, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        };
        try {
            Runtime.getRuntime().addShutdownHook(new Thread(hook, "signal"));
        } catch (IllegalStateException e) { // the signal has arrived already
            throw EtcdError.CONTEXT_CANCELED.exception();
        }
    }
}
