/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.StoredSnapshot;
import java.io.InputStream;
import org.apiguardian.api.API;

/**
 * The beginning of a log whose store was imported. Its snapshot precedes all stamped rows, so it has format 1.
 *
 * @param position of its first row, which is never folded
 */
@API(status = API.Status.INTERNAL)
public record ImportedLog(Position position) {
    /** Returns the content of the snapshot at that row, from the content of a replica. */
    public InputStream content(InputStream replica, long revision, long quotaBytes, long clockMicros) {
        return Fields.prefix(
                Fold.ofImport(position, revision, quotaBytes, clockMicros).encode(), replica);
    }

    /**
     * Describes the uploaded snapshot.
     *
     * @param digest the result of chaining all parts onto the position with {@link Position#next}
     */
    public StoredSnapshot snapshot(long id, long sizeBytes, Position digest) {
        Bytes manifest = new Manifest(0, sizeBytes, digest.link()).encode(1);
        return new StoredSnapshot(id, position, (int) (digest.row() - position.row()), manifest);
    }
}
