/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.simulation;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.LogReader;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The log of one process of a member. If it wraps a real log, the disk is the model of that log. */
public final class SimulatedLog implements RaftLog {
    /** Each entry counts as large, so that followers also exceed the room on disk and need a snapshot. */
    private static final long ENTRY_BYTES = 4 << 20;

    private static final int SPARE_ENTRIES_MAX = 30; // a real log deletes only whole files

    private final SimulatedProcess process;
    private final SimulatedDisk disk;
    private final Chance chance;
    private final Rules rules;
    private final @Nullable RaftLog real;
    private final @Nullable CheckedReader realReader;
    private boolean failed;
    private boolean closed;

    /**
     * Opens the log.
     *
     * @param process the process
     * @param disk the disk of the member
     * @param chance determines how much of a failed write is kept
     * @param rules the rules to check
     */
    public SimulatedLog(SimulatedProcess process, SimulatedDisk disk, Chance chance, Rules rules) {
        this(process, disk, chance, rules, null);
    }

    /** Opens a log that passes each call on to a real one, if there is one. */
    public SimulatedLog(
            SimulatedProcess process, SimulatedDisk disk, Chance chance, Rules rules, @Nullable RaftLog real) {
        this.real = real;
        realReader = real == null ? null : new CheckedReader(real.reader().orElseThrow(), process, chance, rules);
        this.process = process;
        this.disk = disk;
        this.chance = chance;
        this.rules = rules;
    }

    private void write(List<Runnable> records, Consumer<RaftLog> call) {
        process.requireAlive();
        rules.require(!failed, "nothing is written after a write has failed", process);
        rules.require(!closed, "nothing is written to a closed log", process);
        disk.begin(records);
        if (real != null) {
            failed = true; // unless the call returns
            call.accept(real);
            failed = false;
            disk.finish();
            if (realReader != null && chance.dice(4) == 0) {
                realReader.probe(disk);
            }
            return;
        }
        process.block();
        process.requireAlive();
        if (process.failsNow()) {
            failed = true;
            disk.breakOff(chance);
            throw new UncheckedIOException(new IOException("the disk has failed"));
        }
        disk.finish();
    }

    @Override
    public void append(List<Entry> entries, HardState state) {
        List<Runnable> records = new ArrayList<>(entries.size() + 1);
        HardState noted = disk.state();
        for (Entry entry : entries) {
            HardState before = state.commitBefore(entry, noted);
            if (!before.equals(noted)) {
                records.add(() -> disk.put(before, rules));
                noted = before;
            }
            records.add(() -> disk.put(entry, rules));
        }
        if (!state.equals(noted)) {
            records.add(() -> disk.put(state, rules));
        }
        write(records, log -> log.append(entries, state));
    }

    @Override
    public void snapshot(SnapshotMark mark) {
        rules.noted(process, mark);
        write(List.of(() -> disk.note(mark), () -> disk.raise(mark)), log -> log.snapshot(mark));
    }

    @Override
    public void install(Snapshot snapshot) {
        rules.vouches(process, snapshot);
        write(
                List.of(() -> disk.install(snapshot.mark()), () -> disk.raise(snapshot.mark())),
                log -> log.install(snapshot));
    }

    @Override
    public void release(long index) {
        rules.require(
                index <= disk.mark().index(), "the log is truncated only up to its last snapshot", process, index);
        if (real == null) {
            disk.release(index - (long) chance.dice(2) * chance.dice(SPARE_ENTRIES_MAX));
        } else {
            disk.release(index);
            real.release(index);
        }
    }

    @Override
    public Optional<LogReader> reader() {
        return Optional.of(realReader == null ? new Reader() : realReader);
    }

    private final class Reader implements LogReader {
        @Override
        public Optional<Slice> read(long first, long committed, long bytesMax) {
            process.requireAlive();
            rules.require(first <= committed, "only committed entries are read", process, first);
            if (first < disk.firstIndex() || first > disk.lastIndex()) {
                return Optional.empty();
            }
            long last = Math.min(Math.min(committed, disk.lastIndex()), first + chance.dice(8));

            return Optional.of(new Slice(
                    disk.oldTerm(first - 1),
                    LongStream.rangeClosed(first, last).mapToObj(disk::entry).toList()));
        }

        @Override
        public long durableIndex() {
            return disk.lastIndex();
        }

        @Override
        public long term(long index) {
            return disk.oldTerm(index);
        }

        @Override
        public long bytesFrom(long index) {
            return index < disk.firstIndex() ? Long.MAX_VALUE : (disk.lastIndex() - index) * ENTRY_BYTES;
        }
    }

    @Override
    public void close() {
        closed = true;
        if (real != null) {
            real.close();
        }
    }
}
