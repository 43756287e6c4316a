/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Flag;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.offline.StoppedMember;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Opens the data directory that a command line names. */
final class DataDirs {
    static final Flag DATA_DIR = Flag.string("data-dir", "", "data directory of a stopped member");
    static final Flag WAL_DIR = Flag.string("wal-dir", "", "WAL directory, if it is outside the data directory");
    static final Flag TIMEOUT =
            Flag.duration("timeout", "10s", "how long to wait if the data directory is in use; 0 waits forever");

    private static final long RETRY_NANOS = 50_000_000;

    private DataDirs() {}

    /** Returns the directory of {@code --data-dir}. Throws {@link IllegalArgumentException} if it does not exist. */
    static Path named(Arguments arguments) {
        return Failures.existing(arguments.text(DATA_DIR.name()));
    }

    /** Returns the directory of {@code --wal-dir}; null without the flag. */
    static @Nullable Path walDir(Arguments arguments) {
        String folder = arguments.text(WAL_DIR.name());
        return folder.isEmpty() ? null : Path.of(folder);
    }

    private static StoppedMember open(Path folder, Arguments arguments) {
        return arguments.bool("dry-run")
                ? StoppedMember.openReadOnly(folder, walDir(arguments))
                : StoppedMember.open(folder, walDir(arguments));
    }

    /**
     * Opens the store, for reading only in a dry run. If the command has the flag {@code --timeout}, waits that long
     * for the member to stop.
     */
    static StoppedMember open(Arguments arguments, Console console) throws InterruptedIOException {
        Path folder = named(arguments);
        if (arguments.flag(TIMEOUT.name()) == null) {
            return open(folder, arguments);
        }
        long nanos = arguments.nanos(TIMEOUT.name());
        Deadline deadline = nanos == 0 ? Deadline.none(console.timer()) : Deadline.after(console.timer(), nanos);
        for (boolean first = true; ; first = false) {
            try {
                return open(folder, arguments);
            } catch (BootException e) {
                if (!e.isInUse() || deadline.hasPassed()) {
                    throw e;
                }
            }
            if (first) {
                console.err().println("waiting for the process that uses data dir " + folder + " to stop");
            }
            try {
                console.timer().pause(RETRY_NANOS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while waiting for " + folder);
            }
        }
    }
}
