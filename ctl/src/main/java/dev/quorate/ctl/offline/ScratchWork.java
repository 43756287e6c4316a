/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Progress;
import dev.quorate.files.DurableFiles;
import dev.quorate.server.offline.BackupFetch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Builds a snapshot in a private directory, shows the progress, and deletes the directory, also on a signal. */
final class ScratchWork implements BackupFetch.Progress {
    private final Console console;
    private volatile boolean interrupted;
    private BackupFetch.@Nullable Step step;
    private boolean slow; // whether a step has shown its progress
    private Progress progress;

    interface Work {
        void run(Path scratch) throws IOException;
    }

    ScratchWork(Console console) {
        this.console = console;
        this.progress = new Progress(console, "");
    }

    /**
     * Runs the work in a new directory.
     *
     * @param fullDiskRemedy end of the message if the parent has too little room
     */
    void run(Path parent, String prefix, String fullDiskRemedy, Work work) throws IOException {
        Path scratch = Files.createTempDirectory(parent, prefix);
        try {
            console.user().onEnd(() -> {
                interrupted = true;
                delete(scratch); // the work may hang, and a second signal skips the finally block
            });
            work.run(scratch);
        } catch (IOException | RuntimeException e) {
            requireNoSignal();
            if (FailureText.isFullDisk(e)) {
                throw new ExitException(
                        ExitException.FAILED,
                        FailureText.of(e) + "; " + parent + " needs room for twice the store" + fullDiskRemedy);
            }
            throw e;
        } finally {
            String failure = delete(scratch);
            if (!failure.isEmpty()) {
                console.err().println("warning: cannot delete " + scratch + ": " + failure);
            }
        }
    }

    void requireNoSignal() {
        if (interrupted) {
            throw new ExitException(ExitException.INTERRUPTED, "interrupted");
        }
    }

    @Override
    public void report(BackupFetch.Step current, long done, long total) {
        requireNoSignal();
        if (current != step) {
            progress.end();
            slow |= progress.isShown();
            if (slow && current == BackupFetch.Step.INDEX) { // it reports no progress of its own
                console.err().println("building the key index").flush();
            }
            progress = new Progress(console, current.name().toLowerCase(Locale.ROOT));
            step = current;
        }
        progress.update(total > 0 ? Math.min(done, total) : done, total);
    }

    void endProgress() {
        progress.end();
    }

    /** Returns the failure, or an empty text. */
    private synchronized String delete(Path scratch) {
        try {
            DurableFiles.deleteTree(scratch);
            return "";
        } catch (IOException e) {
            return FailureText.of(e);
        }
    }
}
