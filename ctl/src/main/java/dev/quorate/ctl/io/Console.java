/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Standard streams, environment and clock of a command.
 *
 * @param in standard input
 * @param out standard output
 * @param err standard error
 * @param environment environment variables
 * @param timer the clock
 * @param user the user who has started the command
 * @param resources connections to close when the command has ended
 */
@API(status = API.Status.INTERNAL)
public record Console(
        InputStream in,
        Output out,
        Output err,
        Map<String, String> environment,
        Timer timer,
        User user,
        Resources resources) {
    /** The user who has started a command. */
    public interface User {
        /**
         * Asks for a password without showing it.
         *
         * @param console streams of the command
         * @param prompt text to show
         * @return the password; empty at the end of the input
         */
        String askPassword(Console console, String prompt);

        /**
         * Returns whether a person types the input and reads the output.
         *
         * @return true if both are a terminal
         */
        boolean isAtTerminal();

        /**
         * Registers an action for the first signal that asks the process to end. The process then ends when the command
         * has returned, with its exit code.
         *
         * @param action makes the command return; called on a thread of its own, must not block
         */
        void onEnd(Runnable action);
    }

    /**
     * Reads a line of standard input. Does not read beyond the line.
     *
     * @return the line without its end, one character per byte; null if the input ends before the end of the line
     */
    public @Nullable String readLine() {
        try {
            ByteArrayOutputStream line = new ByteArrayOutputStream();
            for (int next = in.read(); next != '\n'; next = in.read()) {
                if (next < 0) {
                    return null;
                }
                line.write(next);
            }
            return line.toString(StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
