/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.io;

import dev.quorate.api.bytes.ByteText;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.text.ReadLimit;
import dev.quorate.api.text.Utf8Text;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Standard streams, environment and clock of a command.
 *
 * @param err standard error
 * @param environment environment variables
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
         * has returned, with its exit code, or at a second signal.
         *
         * @param action makes the command return; called on a thread of its own, must not block
         */
        void onEnd(Runnable action);

        /**
         * Removes the actions of a command that has returned, if the process continues with another one.
         *
         * @return false if a signal has asked the process to end
         */
        default boolean removeEndActions() {
            return true;
        }
    }

    /**
     * Reads a line of standard input. A line ends with LF or CRLF, or with the input. Drops a UTF-8 byte order mark at
     * its start. Does not read beyond the line.
     *
     * @return the line without its end, one character per byte; null at the end of the input
     * @throws ExitException if the input cannot be read, is UTF-16, or has CR alone as its line end
     */
    public @Nullable String readLine() {
        return readLine(false, Long.MAX_VALUE, "");
    }

    /** Reads as {@link #readLine()}, but returns null for a line without a line end, which may be cut short. */
    public @Nullable String readEndedLine() {
        return readLine(true, Long.MAX_VALUE, "");
    }

    /** Reads as {@link #readEndedLine()} a line of an input that is kept whole, of which some bytes were read. */
    public @Nullable String readEndedLine(ReadLimit limit, long readBytes) {
        return readLine(true, limit.bytes() - readBytes, limit.exceeded());
    }

    /** Reads as {@link #readLine()} a line that holds a password, and decodes it. */
    public @Nullable String readPasswordLine() {
        String line = readLine(false, ReadLimit.PASSWORD.bytes(), ReadLimit.PASSWORD.exceeded());
        try {
            return line == null ? null : Utf8Text.decode(ByteText.bytes(line).toArray());
        } catch (IllegalArgumentException e) {
            throw ExitException.badArguments(
                    "the password is not UTF-8 text: convert it with iconv -f ENCODING -t UTF-8");
        }
    }

    /** Reads the rest of standard input. */
    public Bytes readAll(ReadLimit limit) {
        try {
            return Bytes.wrap(limit.read(in));
        } catch (IOException e) {
            throw unreadable(FailureText.of(e));
        }
    }

    /** Reads a line as text. Returns the empty string at the end of the input, which callers must not store. */
    public String readPassword() {
        String line = readPasswordLine();
        return line == null ? "" : line;
    }

    private @Nullable String readLine(boolean needsEnd, long bytesMax, String exceeded) {
        StringBuilder read = new StringBuilder();
        int next = readByte();
        for (; next >= 0 && next != '\n'; next = readByte()) {
            if (read.length() >= bytesMax) {
                throw unreadable(exceeded);
            }
            read.append((char) next);
        }
        String mark = ByteText.encode("\ufeff");
        String line = read.substring(read.indexOf(mark) == 0 ? mark.length() : 0);
        if (line.startsWith("\u00ff\u00fe") || line.startsWith("\u00fe\u00ff")) {
            throw new ExitException(
                    ExitException.INVALID_INPUT, "standard input is UTF-16: convert it with iconv -f UTF-16 -t UTF-8");
        }
        if (next < 0 && line.strip().indexOf('\r') >= 0) {
            throw new ExitException(
                    ExitException.INVALID_INPUT,
                    "the lines of standard input end with CR alone: convert them with tr '\\r' '\\n'");
        }
        if (next < 0 && (needsEnd || line.isEmpty())) {
            return null;
        }
        return line.endsWith("\r") ? line.substring(0, line.length() - 1) : line;
    }

    private int readByte() {
        try {
            return in.read();
        } catch (IOException e) {
            throw unreadable(FailureText.of(e));
        }
    }

    private static ExitException unreadable(String reason) {
        return new ExitException(ExitException.FAILED, "read /dev/stdin: " + reason);
    }
}
