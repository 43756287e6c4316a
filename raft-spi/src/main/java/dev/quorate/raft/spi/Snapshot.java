/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/**
 * Description of a snapshot, which replaces all entries up to its index. Encoded as {@code raftpb.Snapshot}.
 *
 * <p>Raft uses the mark only. The content of the snapshot is large and not part of this value: it is streamed after the
 * message, see {@link PeerTransport#sendSnapshot}.
 *
 * @param mark last entry that the snapshot includes
 * @param data small amount of data of the server; opaque to Raft
 */
@API(status = API.Status.STABLE)
public record Snapshot(SnapshotMark mark, Bytes data) {
    /** No snapshot. */
    public static final Snapshot NONE = new Snapshot(SnapshotMark.NONE, Bytes.EMPTY);

    /**
     * Returns the index of the last included entry.
     *
     * @return 0 if there is no snapshot
     */
    public long index() {
        return mark.index();
    }

    /**
     * Returns the term of the last included entry.
     *
     * @return 0 if there is no snapshot
     */
    public long term() {
        return mark.term();
    }

    /**
     * Returns whether there is no snapshot.
     *
     * @return true if the index is 0
     */
    public boolean isEmpty() {
        return mark.index() == 0;
    }
}
