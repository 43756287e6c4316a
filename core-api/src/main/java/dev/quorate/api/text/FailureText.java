/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import java.io.EOFException;
import java.nio.channels.ClosedChannelException;
import java.util.Locale;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/** Describes a failure for a log or an error message. */
@API(status = API.Status.INTERNAL)
public final class FailureText {
    /** Causes can form a cycle. */
    private static final int CAUSES_MAX = 16;

    private FailureText() {}

    /** Returns the message of a failure, else the first message of its causes, else words for the last one's class. */
    public static String of(Throwable failure) {
        Throwable current = failure;
        for (int i = 0; i < CAUSES_MAX; i++) {
            String message = current.getMessage();
            if (message != null) {
                return message;
            }
            Throwable cause = current.getCause();
            if (cause == null) {
                break;
            }
            current = cause;
        }
        return wordsFor(current.getClass());
    }

    /** Returns whether a failure only reports that the connection was closed, which is no reason for a warning. */
    public static boolean isClosedConnection(Throwable failure) {
        return failure instanceof ClosedChannelException || failure instanceof EOFException;
    }

    /** Returns "closed channel" for {@code ClosedChannelException}, and "EOF" for {@code EOFException}. */
    private static String wordsFor(Class<?> type) {
        String name = type.getSimpleName().replaceAll("^Stackless|(Exception|Error)$", "");
        if (name.isEmpty()) {
            return "unknown failure";
        }
        return Pattern.compile("[A-Z][a-z]+")
                .matcher(name)
                .replaceAll(word -> " " + word.group().toLowerCase(Locale.ROOT) + " ")
                .replace("  ", " ")
                .strip();
    }
}
