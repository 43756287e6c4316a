/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.snapshot.SnapshotFile;
import dev.quorate.api.snapshot.SnapshotFormat;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** A snapshot to restore. Its pages are checked when it is opened, and its hash on a second thread while it is read. */
record CheckedSnapshot(SnapshotFile file, CompletableFuture<Void> hash) implements AutoCloseable {
    /** Damaged pages are reported before a wrong hash, since they name a place. */
    static CheckedSnapshot open(Path snapshot, boolean skipHashCheck) {
        Path source = snapshot.toAbsolutePath().normalize();
        if (Files.isDirectory(source)) {
            throw new IllegalArgumentException(snapshot + " is a directory, not a snapshot file. To get a snapshot of a"
                    + " stopped member, run \"quoratectl snapshot save FILE --data-dir " + snapshot
                    + "\"; of a backup directory, \"quoratectl backup fetch\"");
        } else if (source.endsWith("snap/db")) {
            VerdictLift.requireNoVerdict(source.resolve("../..").normalize());
        }
        BackupFetch.requireNotSuspect(source);
        SnapshotFormat format = SnapshotFormats.find();
        CompletableFuture<Void> hash = skipHashCheck
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.runAsync(
                        () -> checkHash(format, snapshot), task -> new Thread(task, "snapshot-hash").start());
        SnapshotFile file;
        try {
            file = format.open(snapshot);
        } catch (RuntimeException e) {
            hash.exceptionally(failure -> null).join(); // so that the file is closed
            throw e;
        }
        CheckedSnapshot opened = new CheckedSnapshot(file, hash);
        if (!skipHashCheck && !file.hasHash()) {
            opened.close();
            throw new SnapshotException("snapshot missing hash but --skip-hash-check=false", null);
        }
        return opened;
    }

    private static void checkHash(SnapshotFormat format, Path snapshot) {
        try (SnapshotFile file = format.openUnverified(snapshot)) {
            file.verifyHash();
        }
    }

    /** Waits for the check of the hash, and throws {@link SnapshotException} if the hash is wrong. */
    void awaitHash() {
        try {
            hash.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : e;
        }
    }

    @Override
    public void close() {
        hash.exceptionally(failure -> null).join();
        file.close();
    }
}
