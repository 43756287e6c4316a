/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.apiguardian.api.API;

/**
 * State machine to which committed entries are applied.
 *
 * <p>Implemented by the server, called by the Raft node. {@link #apply} is called by one thread at a time, in log
 * order, once per entry while the process runs. The first entry is the one after {@link #appliedIndex}, or after the
 * snapshot that was installed.
 */
@API(status = API.Status.INTERNAL)
public interface StateMachine {
    /**
     * Applies committed entries. Their effect is visible to reads when the method returns.
     *
     * @param entries one entry or more, without gaps
     * @return indexes of configuration changes that the state machine rejects, so that Raft ignores them too; usually
     *     empty
     * @throws RuntimeException if storage has failed or an invariant is violated; the member stops
     */
    List<Long> apply(List<Entry> entries);

    /**
     * Returns whether an entry can be applied within microseconds. Raft may then call {@link #apply} on the thread that
     * writes the log. This saves a thread switch for a single write, but delays votes until the entry is applied.
     *
     * <p>This method may be called while another thread runs {@link #apply}.
     *
     * @param entry an entry that will be applied
     * @return false if it takes longer or the time is unknown
     */
    default boolean isShort(Entry entry) {
        return false;
    }

    /**
     * Returns the configuration at {@link #appliedIndex}. Called once, at start-up.
     *
     * @return the persisted configuration; empty if nothing was applied yet
     */
    ConfState confState();

    /**
     * Creates a snapshot for a follower. Called on the apply thread between two calls of {@link #apply}, so it must
     * return quickly: expensive work has to wait until the content is read.
     *
     * @return the snapshot at {@link #appliedIndex}
     * @throws RuntimeException if this member does not support snapshots; the follower then waits for another leader
     */
    StateSnapshot takeSnapshot();

    /**
     * Saves a snapshot from the leader without installing it. Checks all of it, and makes it durable before the method
     * returns. Called on a thread of the peer transport, possibly for several snapshots concurrently. May block.
     *
     * @param snapshot last included entry
     * @param state the content, to be read to its end
     * @throws IOException if the content is incomplete or cannot be saved
     */
    void receiveSnapshot(Snapshot snapshot, InputStream state) throws IOException;

    /**
     * Replaces the current state by a snapshot that {@link #receiveSnapshot} has saved. Called on the apply thread
     * between two calls of {@link #apply}, after the snapshot was recorded in the log. If the process crashes
     * meanwhile, the next start completes the installation. When the method returns, the new state is visible to reads.
     *
     * @param snapshot last included entry; its index is greater than {@link #appliedIndex}
     * @throws RuntimeException if storage has failed or the snapshot is missing; the member stops
     */
    void installSnapshot(Snapshot snapshot);

    /**
     * Returns the index of the last applied entry. Thread-safe.
     *
     * @return the persisted index at start-up, then updated by {@link #apply}; 0 if there is none
     */
    long appliedIndex();

    /**
     * Returns the index of the last entry whose effect is durable. The log is truncated only up to this index.
     * Thread-safe.
     *
     * @return an index not greater than {@link #appliedIndex}
     */
    long durableIndex();

    /**
     * Returns whether the log has to record a snapshot soon, whatever its length, and resets the request. Called after
     * each applied batch. Thread-safe.
     *
     * @return true if an older version of the software must not read the applied entries
     */
    default boolean takeSnapshotRequest() {
        return false;
    }

    /**
     * Makes the effect of all applied entries durable, so that the log can be truncated. May block. Never called on the
     * apply thread.
     */
    void flush();
}
