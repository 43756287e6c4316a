/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.raft.spi.Entry;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The local state to which a shared log is applied. Only the log's steps call it. */
@API(status = API.Status.INTERNAL)
public interface Replica {
    /** The largest default quota of a store in memory. */
    long MEMORY_QUOTA_BYTES = 32 << 20;

    /**
     * Limits of the store's size, in bytes; {@link Long#MAX_VALUE} for none.
     *
     * @param configured the quota that replaces the log's; 0 for none
     * @param initial the quota of a store that has none yet
     * @param capacity the largest quota that this instance can hold
     */
    record Limits(long configured, long initial, long capacity) {}

    Limits limits();

    /** Returns the row of this instance in the member list. */
    Bytes memberRecord();

    /** Applies one entry or more, under the quota that the log has after them. */
    void apply(List<Entry> entries, long quotaBytes);

    /** How soon other instances need a row. */
    enum Urgency {
        /** It only moves the timers of leases. */
        TIMERS,
        /** It concerns keys and leases, for which only watches wait. */
        KEYS,
        IMMEDIATE
    }

    /** Learns what a row of this instance does, before its clients get their responses. */
    interface Observer {
        void needs(Urgency urgency);

        void changed(Bytes key);
    }

    /** Sets the observer of the next entries, which are this instance's; null for those of others. */
    void observeEntries(@Nullable Observer observer);

    /** Reports the ranges of all present and future watches, on any thread. Replaces the former receiver. */
    void observeWatches(Consumer<KeyRange> receiver);

    long revision();

    /** Returns the size that counts against the quota. */
    long sizeBytes();

    /** Returns the checksum of all writes since the store's creation up to an entry; empty if it is not recent. */
    OptionalLong sumAt(long index);

    /** Returns the current state. Later entries do not change it. */
    InputStream snapshot() throws IOException;

    /** Replaces the state by a verified snapshot, which may be an earlier state. */
    void install(long index, long term, InputStream content) throws IOException;

    /** Ends all pending writes with an unknown outcome. */
    void abandonProposals();

    /** Whether a revision that this instance has served is part of the database's history. */
    enum Fate {
        KEPT,
        /** It is ahead of the store, or a jump has skipped it. */
        LOST,
        /** It is compacted, and a jump has followed it. The compaction ends the watches that have reached it. */
        UNKNOWN
    }

    /** Judges a revision by the snapshot that was just installed. */
    Fate fateOf(long revision);

    /**
     * Ends all watches, and serves nothing until {@link #resume}. Returns the revision that a raise must exceed.
     *
     * @param servedRevision the last revision before the loss
     */
    long suspend(long servedRevision);

    /** Called when the instance has caught up and joined, after its startup and after each reload. */
    void resume(long quotaBytes);

    /** Called when all rows that the primary had at a time are applied, as for a linearizable read. */
    void caughtUp(long nanos);

    /** Called ten times per second on the leader. Returns whether the leases need an append now. */
    boolean checkLeases();

    /**
     * Returns the commands on leases for the leader's next batch.
     *
     * @param flush whether to log the elapsed time even if it is short
     */
    List<Bytes> leaseCommands(boolean flush);

    /**
     * Called when this instance's append has succeeded. Returns whether the leases need a further append.
     *
     * @param stalledNanos the time in which appends have failed or were overdue; usually 0
     */
    boolean appended(long stalledNanos, boolean leads);
}
