/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.snapshot.SnapshotImage;
import dev.quorate.server.simulation.ClusterHistory.Write;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * A snapshot file, and what the model knows of its content.
 *
 * @param writes the acknowledged writes that a restore has to serve
 */
record Backup(Path file, ClusterHistory cluster, List<Write> writes) {
    static Backup write(Path file, SnapshotImage image, ClusterHistory cluster, List<Write> writes) {
        try (InputStream content = image.content()) {
            Files.copy(content, file, StandardCopyOption.REPLACE_EXISTING);
            return new Backup(file, cluster, writes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Backup copyTo(Path target) {
        try {
            return new Backup(Files.copy(file, target), cluster, writes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void delete() {
        try {
            Files.delete(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the revision of the last write. */
    long revision() {
        return writes.stream().mapToLong(Write::revision).max().orElse(0);
    }
}
