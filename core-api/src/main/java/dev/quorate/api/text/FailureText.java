/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.text;

import java.io.EOFException;
import java.net.ConnectException;
import java.net.SocketException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Describes a failure for a log or an error message. The {@code is} methods classify failures here too, because some
 * kinds differ only in their text.
 */
@API(status = API.Status.INTERNAL)
public final class FailureText {
    /** Causes can form a cycle. */
    private static final int CAUSES_MAX = 16;

    /** Netty's native transport gives the error number only in the text. ECONNREFUSED is 111, or 61 on macOS. */
    private static final Pattern NOT_REFUSED = Pattern.compile("failed with error\\(-(?!(111|61)\\))");

    private static final Pattern NO_SPACE = Pattern.compile("(?i)no space left|not enough space on the disk");
    private static final Pattern NO_QUOTA = Pattern.compile("(?i)dis[kc] quota exceeded|quota exceeded\\)?$");

    /** Remedies, by the English text of the system's error. The JDK has neither a type nor a number for these. */
    private static final Map<Pattern, String> REMEDIES = Map.of(
            NO_SPACE,
            "the disk is full: free space or inodes on it, but delete none of the member's files",
            NO_QUOTA,
            "the disk quota is used up: raise it, and delete none of the member's files",
            Pattern.compile("(?i)too many open files"),
            "raise the limit of open files (ulimit -n)",
            Pattern.compile("(?i)read-only file system"),
            "mount the volume for writing, or choose another directory");

    private FailureText() {}

    /**
     * Returns the message of a failure, followed by the innermost cause unless the message names it. The names of the
     * causes' classes are left out.
     */
    public static String of(Throwable failure) {
        List<Throwable> chain = Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .toList();
        Throwable root = chain.getLast();
        String text = outermostMessage(chain, root);
        // The message for invalid input or a missing library replaces that of the parser or the class loader.
        if (root instanceof IllegalArgumentException || root instanceof ClassNotFoundException) {
            return text;
        }
        boolean namesRoot =
                containsIgnoringCase(text, root instanceof SocketException ? describe(root) : reasonOf(root));
        return namesRoot ? text : text + ": " + describe(root);
    }

    /** Returns the text of {@link #of}, and the remedy if the operating system has refused a member's files. */
    public static String withRemedy(Throwable failure) {
        String text = of(failure);
        return REMEDIES.entrySet().stream()
                .filter(remedy -> remedy.getKey().matcher(text).find() && !text.contains(remedy.getValue()))
                .map(remedy -> text + "; " + remedy.getValue())
                .findFirst()
                .orElse(text);
    }

    /** Returns whether the English text of a failure says that the disk is full, or that its quota is used up. */
    public static boolean isFullDisk(Throwable failure) {
        return Stream.of(NO_SPACE, NO_QUOTA)
                .anyMatch(words -> words.matcher(of(failure)).find());
    }

    /** Returns whether a failure only reports that the connection was closed, which is no reason for a warning. */
    public static boolean isClosedConnection(Throwable failure) {
        return failure instanceof ClosedChannelException || failure instanceof EOFException;
    }

    /**
     * Returns whether the other host has refused a connection, as it does if a process has ended, but not if it hangs.
     * The words of the message depend on the locale. Netty's connect timeout, which expires before the system's, is a
     * subclass of {@link ConnectException}.
     */
    public static boolean isRefusedConnection(@Nullable Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .limit(CAUSES_MAX)
                .anyMatch(cause -> cause.getClass() == ConnectException.class
                        && !NOT_REFUSED.matcher(reasonOf(cause)).find());
    }

    /** Describes the outermost failure that has a message. Where it quotes a cause, the cause's class is left out. */
    private static String outermostMessage(List<Throwable> chain, Throwable root) {
        String text = describe(chain.stream()
                .filter(link -> link.getMessage() != null)
                .findFirst()
                .orElse(root));
        for (Throwable cause : chain.subList(1, chain.size())) {
            text = text.replace(cause.toString(), describe(cause));
        }
        return text;
    }

    private static boolean containsIgnoringCase(String text, String part) {
        return text.toLowerCase(Locale.ROOT).contains(part.toLowerCase(Locale.ROOT));
    }

    /** Describes one failure without its causes. The message of some classes is only the name of a file or class. */
    private static String describe(Throwable failure) {
        String message = failure.getMessage();
        if (message != null && failure instanceof FileSystemException file && file.getReason() == null) {
            return message + ": " + reasonOf(failure);
        }
        if (failure instanceof LinkageError) {
            return failure.toString(); // a fault of the class path, which only these names explain
        }
        if (message != null && failure instanceof VirtualMachineError) {
            return wordsFor(failure.getClass()) + ": " + message;
        }
        // Netty appends the address to the message of a failed connection, even if there is none. Its native
        // transport puts the system call first.
        return message == null ? reasonOf(failure) : message.replaceFirst("^(null|\\w+\\(\\.\\.\\) failed[^:]*): ", "");
    }

    private static String reasonOf(Throwable failure) {
        String reason = failure instanceof FileSystemException file ? file.getReason() : failure.getMessage();
        if (reason != null) {
            return reason;
        }
        return failure instanceof AccessDeniedException ? "permission denied" : wordsFor(failure.getClass());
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
