/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.Quorate;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Maintenance;
import dev.quorate.api.inbound.SnapshotStream;
import dev.quorate.api.model.SnapshotResponse;
import dev.quorate.api.text.FailureText;
import dev.quorate.files.DurableFiles;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.apiguardian.api.API;

/** Saves the snapshot of a store that {@code quoratectl} cannot reach. Thread-safe. */
@API(status = API.Status.STABLE)
public final class Snapshots {
    private Snapshots() {}

    /**
     * Writes the whole store, whatever the namespace, to a new file for {@code quoratectl snapshot restore}. This reads
     * the member's own copy, so it needs no quorum or database, and may lack the latest writes of other members.
     *
     * @param file appears only when it is complete and durable, and only its owner can read it
     * @throws IOException if the file exists or cannot be written, or the store gives no snapshot
     */
    public static void save(Quorate store, Path file) throws IOException {
        Maintenance maintenance = store.services().maintenance();
        Path part = file.toAbsolutePath()
                .resolveSibling(file.getFileName() + "." + Long.toHexString(new SecureRandom().nextLong()));
        try (SnapshotStream stream = maintenance.snapshot().join()) {
            DurableFiles.write(part, out -> {
                for (SnapshotResponse chunk = stream.next(); chunk != null; chunk = stream.next()) {
                    chunk.blob().writeTo(out);
                }
            });
            if (!DurableFiles.renameIfAbsent(part, file.toAbsolutePath())) {
                throw new FileAlreadyExistsException(file.toString(), null, "the file exists; choose a new name");
            }
        } catch (RuntimeException e) {
            throw new IOException("cannot save a snapshot: " + FailureText.of(EtcdException.causeOf(e)), e);
        } finally {
            Files.deleteIfExists(DurableFiles.temporary(part));
            Files.deleteIfExists(part);
        }
    }
}
