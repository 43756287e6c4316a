/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.List;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Content of a log.
 *
 * @param memberId id of the member, unsigned
 * @param clusterId id of its cluster, unsigned
 * @param snapshot the last valid snapshot, {@link SnapshotMark#NONE} if the log begins with the first entry
 * @param entries contiguous entries after the snapshot; the first ones may be missing if storage has applied them
 * @param state the last hard state
 * @param end position at which the log continues
 */
@API(status = API.Status.INTERNAL)
public record WalContent(
        long memberId, long clusterId, SnapshotMark snapshot, List<Entry> entries, HardState state, WalEnd end) {
    /** Copies the list. */
    public WalContent {
        entries = List.copyOf(entries);
    }

    /**
     * Returns the index of the last entry.
     *
     * @return the index; that of the snapshot if there are no entries
     */
    public long lastIndex() {
        return entries.isEmpty() ? snapshot.index() : entries.getLast().index();
    }

    /** Returns the term of the entry at {@link #lastIndex}. */
    public long lastTerm() {
        return entries.isEmpty() ? snapshot.term() : entries.getLast().term();
    }

    /** Throws {@link WalDamagedException} if the log ends before the applied index of storage. */
    public void requireEntry(long applied) {
        if (applied > lastIndex()) {
            throw new WalDamagedException(
                    lastFile(),
                    end.validEnd(),
                    "the log ends with entry " + lastIndex() + ", but the store has applied entry " + applied
                            + ", so the end of the log is missing. First check --wal-dir, because this may be an"
                            + " outdated copy of a WAL that has moved. The rest applies only to the current WAL");
        }
    }

    private String lastFile() {
        return end.segments().getLast().name();
    }

    /** Returns whether the last intact record completes a batch of Quorate. It never does after etcd has run. */
    public boolean endsWithOwnBatch() {
        return end.padded();
    }

    /** Describes the torn batch that {@link Wal#open} discards; empty if there is none. */
    public Optional<String> tornTail() {
        return end.torn()
                ? Optional.of("the log ends with an incomplete write, as after a crash: the next start discards "
                        + (end.dataEnd() - end.validEnd()) + " bytes at offset " + end.validEnd() + " of file "
                        + lastFile() + ", after entry " + lastIndex())
                : Optional.empty();
    }

    /** Describes a last file that is full; empty if it has room. A crash and a lost file both leave such a log. */
    public Optional<String> missingSuccessor() {
        return end.full() && !end.torn()
                ? Optional.of("the last file of the log, " + lastFile() + ", is full and has no successor. That is"
                        + " harmless if a crash or a full disk stopped the member just then. If a file was lost, as by"
                        + " an interrupted copy, confirmed writes after entry " + lastIndex() + " are missing: copy the"
                        + " data dir again. If you cannot: " + WalDamagedException.REMEDY)
                : Optional.empty();
    }

    /**
     * Checks that the member was shut down cleanly. A restarting member accepts a torn log, because other members have
     * the missing entries. A conversion has no other source for them.
     *
     * @throws WalDamagedException if the last write is incomplete, or if entries are missing or out of order
     */
    public void requireComplete() {
        long term = snapshot.term();
        for (Entry entry : entries) {
            if (entry.term() < term) {
                throw new WalDamagedException(
                        lastFile(), 0, "entry " + entry.index() + " has a lower term than the one before");
            }
            term = entry.term();
        }
        if (end.torn()) {
            throw new WalDamagedException(lastFile(), end.validEnd(), "the last write is incomplete");
        }
        if (term > state.term() || state.commit() > lastIndex()) {
            throw new WalDamagedException(
                    lastFile(),
                    end.validEnd(),
                    "the log ends with entry " + lastIndex() + " of term " + term + ", but the member had entry "
                            + state.commit() + " and term " + state.term());
        }
    }
}
