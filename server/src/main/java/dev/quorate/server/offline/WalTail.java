/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.offline;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.member.app.LogReplay;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.member.runtime.Threads;
import dev.quorate.member.transfer.StoreReplacement;
import dev.quorate.membership.Membership;
import dev.quorate.raft.log.WalContent;
import dev.quorate.raft.log.WalSurvey;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.Commands;
import dev.quorate.server.datadir.V2Entry;
import dev.quorate.server.offline.BackupFetch.Progress;
import dev.quorate.server.offline.BackupFetch.Step;
import dev.quorate.server.raft.SurvivorLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The entries of a WAL that a store has not applied. They may be larger than the memory, so a first pass finds the
 * records that no later one has replaced, and a second pass applies those. Not thread-safe.
 */
final class WalTail {
    private static final int BATCH_BYTES = 1 << 20;

    private final WalSurvey wal;
    private final WalContent log;
    private final StorageEngine store;
    private final long applied;
    private final NavigableMap<Long, Found> found = new TreeMap<>(); // by index
    private final List<Entry> batch = new ArrayList<>();
    private long batchBytes;
    private long position; // of the current record in its pass

    /** The entry has data only if it is a configuration change. */
    private record Found(long position, Entry entry) {}

    /** Reads a WAL that has been verified. The store must contain the snapshot at which it begins. */
    WalTail(Path folder, WalContent log, StorageEngine store) {
        this.wal = new WalSurvey(folder);
        this.log = log;
        this.store = store;
        this.applied = StoreReplacement.storedIndex(store);
        if (applied < log.lastIndex()) {
            wal.forEach(applied, this::note);
        }
    }

    private void note(Entry entry) {
        position++;
        found.tailMap(entry.index(), true).clear();
        if (entry.index() >= Math.max(applied, log.snapshot().index() + 1) && entry.index() <= log.lastIndex()) {
            Bytes data = entry.type() == EntryType.NORMAL ? Bytes.EMPTY : copyOf(entry);
            found.put(entry.index(), new Found(position, new Entry(entry.term(), entry.index(), entry.type(), data)));
        }
    }

    private static Bytes copyOf(Entry entry) {
        return Bytes.wrap(entry.data().toArray());
    }

    /** Returns the log without its commands. */
    SurvivorLog outline() {
        List<Entry> entries = applied == log.lastIndex()
                ? log.entries()
                : found.values().stream().map(Found::entry).toList();
        StoredLog stored = new StoredLog(log.state(), log.snapshot(), entries);
        return new SurvivorLog(log.memberId(), log.clusterId(), stored, applied, Membership.restore(store));
    }

    /** Applies the entries up to an index, as a startup that discards v2 data would. */
    void applyUpTo(long last, Progress progress) {
        if (last > applied) {
            progress.report(Step.INDEX, 0, 0);
            try (Threads threads = new Threads(LogReplay.FAULTS);
                    LogReplay replay = new LogReplay(
                            store,
                            PendingCommands.UNLIMITED,
                            LogReplay.environment(new SystemClock(), threads.timer()))) {
                position = 0;
                wal.forEach(applied, entry -> {
                    position++;
                    Found wanted = entry.index() > applied ? found.get(entry.index()) : null;
                    if (wanted != null && wanted.position() == position && entry.index() <= last) {
                        add(entry, entry.index() == last, replay);
                        progress.report(Step.REPLAY, entry.index() - applied, last - applied);
                    }
                });
            }
        }
        if (StoreReplacement.storedIndex(store) != last) {
            throw new StorageException("the WAL has changed while it was read, and lacks entry " + last, null);
        }
    }

    private void add(Entry entry, boolean last, LogReplay replay) {
        V2Entry request = V2Entry.of(entry);
        Bytes data = request == null ? copyOf(entry) : Commands.encode(CommandHeader.of(0), request.toCommand());
        batch.add(new Entry(entry.term(), entry.index(), entry.type(), data));
        batchBytes += data.length();
        if (last || batchBytes >= BATCH_BYTES) {
            replay.applyAndCompact(batch);
            batch.clear();
            batchBytes = 0;
        }
    }
}
