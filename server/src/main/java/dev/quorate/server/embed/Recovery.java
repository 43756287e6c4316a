/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.text.FailureText;
import dev.quorate.member.app.RestartException;
import dev.quorate.server.app.MemberRemovedException;
import dev.quorate.server.feature.space.DiskFullException;
import java.io.IOException;
import java.io.SyncFailedException;
import java.net.BindException;
import java.net.SocketException;
import java.nio.file.FileSystemException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The way to recover from the failure of an embedded member. */
enum Recovery {
    /** The autopilot goes on at the next startup. */
    REJOIN,
    /** The member has lacked disk space, memory or file descriptors, or has met an error that looks the same. */
    RESTART,
    /** This JVM cannot run the member again, but another one may. */
    NEW_PROCESS,
    /** No restart removes the cause. */
    OPERATOR;

    private static final int CAUSES_MAX = 16;

    /** The JDK throws exactly these for an error of the system, unless a subclass names it, such as a missing file. */
    private static final Set<Class<?>> SYSTEM_ERRORS =
            Set.of(IOException.class, FileSystemException.class, SocketException.class);

    /** Other libraries have only a text. RocksDB begins it with its failed step, which no locale translates. */
    private static final Pattern SHORTAGE = Pattern.compile(
            "(?i)too many open files|out of memory|cannot allocate memory|while (open a file for )?appending");

    private static final Pattern ROCKSDB_SYNC =
            Pattern.compile("(?i)while (f|fdata|m)sync|F_FULLF?SYNC|FlushFileBuffers|FlushViewOfFile");

    static boolean isRejoin(@Nullable Throwable failure, boolean autopilot) {
        return autopilot && (failure instanceof MemberRemovedException || RestartException.isIn(failure));
    }

    /** @param closing what the parts of the member have thrown while they closed */
    static Recovery after(Throwable failure, List<Throwable> closing, boolean autopilot) {
        List<Throwable> causes = causesOf(failure).toList();
        List<Throwable> later = Stream.concat(
                        closing.stream(), causes.stream().flatMap(cause -> Arrays.stream(cause.getSuppressed())))
                .flatMap(Recovery::causesOf)
                .toList();
        if (causes.stream().anyMatch(cause -> isRejoin(cause, autopilot))) {
            return REJOIN;
        } else if (causes.stream().anyMatch(Recovery::isLasting)) {
            return OPERATOR;
        } else if (causes.stream().anyMatch(LinkageError.class::isInstance)) {
            return NEW_PROCESS; // the JVM never retries a class, even if a shortage has kept it from loading
        } else if (causes.stream().anyMatch(BindException.class::isInstance)) {
            return NEW_PROCESS; // a port stays bound if a full heap has killed the thread that closes it
        } else if (Stream.concat(causes.stream(), later.stream()).anyMatch(Recovery::isFailedSync)) {
            return NEW_PROCESS;
        } else if (causes.stream().anyMatch(Recovery::isShortage)) {
            return RESTART;
        }
        return causes.stream().anyMatch(Error.class::isInstance) ? NEW_PROCESS : OPERATOR;
    }

    private static Stream<Throwable> causesOf(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(CAUSES_MAX);
    }

    private static boolean isLasting(Throwable cause) {
        return cause instanceof MemberRemovedException || cause instanceof ChecksumException;
    }

    /** The JDK hides the number of a system error, and the locale translates its text, so each such error counts. */
    private static boolean isShortage(Throwable cause) {
        return cause instanceof OutOfMemoryError
                || cause instanceof DiskFullException
                || (SYSTEM_ERRORS.contains(cause.getClass())
                        && Arrays.stream(cause.getStackTrace()).limit(1).anyMatch(Recovery::isOfJdk))
                || FailureText.isFullDisk(cause)
                || SHORTAGE.matcher(FailureText.of(cause)).find();
    }

    /**
     * After a failed fsync, the page cache may hold data that never reaches the disk, and a further fsync succeeds. A
     * member that reopened its files would take that data as durable.
     */
    private static boolean isFailedSync(Throwable cause) {
        return cause instanceof SyncFailedException
                || ROCKSDB_SYNC.matcher(FailureText.of(cause)).find()
                || Arrays.stream(cause.getStackTrace())
                        .anyMatch(frame -> frame.getMethodName().equals("force") && isOfJdk(frame));
    }

    private static boolean isOfJdk(StackTraceElement frame) {
        return "java.base".equals(frame.getModuleName());
    }
}
