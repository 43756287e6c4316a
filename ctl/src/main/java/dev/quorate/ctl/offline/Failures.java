/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.migrate.member.DamagedDataException;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.datadir.DataDir;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Converts failures of file operations to exit codes. */
final class Failures {
    private Failures() {}

    /** Operation on files. */
    interface Work {
        void run() throws IOException;
    }

    /** Runs an operation. Adds a prefix and a suffix to the message of a failure. */
    static void report(String before, String after, Work work) throws IOException {
        try {
            work.run();
        } catch (EtcdException e) { // keeps the text that a server would send
            throw new ExitException(
                    ExitException.FAILED, before + ErrorText.of(e).replaceFirst("^etcdserver: ", "") + after);
        } catch (IllegalArgumentException
                | DamagedDataException
                | SnapshotException
                | StorageException
                | BootException
                | UncheckedIOException e) {
            throw new ExitException(ExitException.FAILED, before + FailureText.of(e) + after);
        }
    }

    /** Throws {@link IllegalArgumentException} if a data directory does not exist. */
    static Path existing(String dataDir) {
        Path folder = Path.of(dataDir);
        if (!Files.exists(DataDir.member(folder))) {
            throw new IllegalArgumentException(
                    "stat " + folder.resolve("member").resolve("snap").resolve("db") + ": no such file or directory");
        }
        return folder;
    }

    static void requireFile(Path file) {
        if (!Files.exists(file)) {
            throw new ExitException(ExitException.FAILED, "stat " + file + ": no such file or directory");
        }
    }
}
