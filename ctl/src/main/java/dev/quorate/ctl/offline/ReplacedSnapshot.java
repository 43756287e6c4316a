/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.snapshot.SnapshotException;
import dev.quorate.api.text.FailureText;
import dev.quorate.server.offline.SnapshotKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Decides whether a new snapshot continues the file that it would replace. A snapshot has no cluster ID, and a restore
 * changes that ID anyway, so the evidence is a key that both files have with the same create revision.
 */
@API(status = API.Status.INTERNAL)
public final class ReplacedSnapshot {
    private ReplacedSnapshot() {}

    /** Returns why the file must be kept; empty if it is missing or empty, or if the snapshot continues it. */
    public static Optional<String> reasonToKeep(Path file, Path snapshot) throws IOException {
        if (!Files.exists(file) || Files.size(file) == 0) {
            return Optional.empty();
        }
        try (SnapshotKeys former = open(file);
                SnapshotKeys next = open(snapshot)) {
            long formerRevision = former.lastRevision();
            long nextRevision = next.lastRevision();
            if (formerRevision > nextRevision) {
                return Optional.of("it has revision " + formerRevision + ", and the new snapshot only " + nextRevision);
            }
            return losesAllKeys(former, next) ? Optional.of("the new snapshot has none of its keys") : Optional.empty();
        } catch (SnapshotException e) {
            return Optional.of("it cannot be compared with the new snapshot (" + FailureText.of(e) + ")");
        }
    }

    private static SnapshotKeys open(Path file) {
        return new SnapshotKeys(
                file, KeyRange.prefix(Bytes.EMPTY), 0, Runtime.getRuntime().maxMemory() / 8);
    }

    /** Ignores keys with a lease, which are expected to disappear. */
    private static boolean losesAllKeys(SnapshotKeys former, SnapshotKeys next) {
        boolean loses = false;
        KeyValue match = next.next();
        for (KeyValue key = former.next(); key != null; key = former.next()) {
            if (key.lease() == 0) {
                while (match != null && match.key().compareTo(key.key()) < 0) {
                    match = next.next();
                }
                if (match == null) {
                    return true;
                } else if (match.key().equals(key.key()) && match.createRevision() == key.createRevision()) {
                    return false;
                }
                loses = true;
            }
        }
        return loses;
    }
}
