/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.LogReader.Slice;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares what a reader of an open log returns with a plain map of the entries. */
class WalHistoryTest {
    private final Random random = new Random(TestSeed.VALUE);
    private final TreeMap<Long, Entry> model = new TreeMap<>(); // since the last received snapshot
    private SnapshotMark start = SnapshotMark.NONE;
    private long term = 1;
    private long committed;
    private long released;
    private Wal wal;

    @TempDir
    Path folder;

    private WalOptions options() {
        return new WalOptions(
                folder, folder, 512 << 10, new WalOptions.Retention(1, 2), false, () -> Bytes.EMPTY, Wal.Observer.NONE);
    }

    @BeforeEach
    void create() {
        wal = Wal.create(options(), 1, 2);
    }

    @AfterEach
    void close() {
        wal.close();
    }

    private long lastIndex() {
        return model.isEmpty() ? start.index() : model.lastKey();
    }

    private long termOf(long index) {
        return index == start.index()
                ? start.term()
                : Objects.requireNonNull(model.get(index)).term();
    }

    private void append(long first, int count) {
        model.tailMap(first, true).clear();
        List<Entry> entries = new ArrayList<>();
        for (long index = first; index < first + count; index++) {
            byte[] data = new byte[random.nextInt(8) == 0 ? 40_000 : random.nextInt(100)];
            random.nextBytes(data);
            entries.add(new Entry(term, index, EntryType.NORMAL, Bytes.wrap(data)));
        }
        entries.forEach(entry -> model.put(entry.index(), entry));
        wal.append(entries, new HardState(term, 0, committed));
    }

    private long anyUncommittedIndex() {
        return committed + 1 + random.nextInt((int) (lastIndex() - committed) + 1);
    }

    private void change() {
        int dice = random.nextInt(100);
        if (dice < 50) {
            append(lastIndex() + 1, 1 + random.nextInt(20));
        } else if (dice < 65) {
            term++;
            append(anyUncommittedIndex(), 1 + random.nextInt(10));
        } else if (dice < 88) {
            committed = anyUncommittedIndex() - 1;
        } else if (dice < 93 && committed > start.index()) {
            wal.snapshot(new SnapshotMark(committed, termOf(committed), ConfState.EMPTY));
            long index = committed - random.nextInt(200);
            wal.release(index);
            released = Math.max(released, index);
        } else if (dice == 93) { // within the log, whose entries it contradicts, or after its end
            committed = anyUncommittedIndex() + random.nextInt(2);
            start = new SnapshotMark(committed, ++term, ConfState.EMPTY);
            model.clear();
            wal.install(new Snapshot(start, Bytes.EMPTY));
        } else if (dice > 95) {
            wal.close();
            wal = Wal.open(options(), Wal.read(folder).orElseThrow());
        }
    }

    @Test
    @Tag("slow")
    void returnsEachKeptEntryAndNoReplacedOne() {
        int served = 0;
        for (int step = 0; step < 1500; step++) {
            change();
            long first = committed - random.nextInt(300);
            if (first < 1) {
                continue;
            }
            Slice slice = wal.reader()
                    .orElseThrow()
                    .read(first, committed, random.nextInt(100_000))
                    .orElse(null);
            String context = "-Dquorate.seed=" + TestSeed.VALUE + ", step " + step;
            if (slice == null) {
                assertThat(first).as(context).isLessThanOrEqualTo(Math.max(released, start.index()));
                continue;
            }
            served++;
            long last = first + slice.entries().size() - 1;
            assertThat(last).as(context).isBetween(first, committed);
            assertThat(slice.entries())
                    .as(context)
                    .isEqualTo(List.copyOf(model.subMap(first, last + 1).values()));
            assertThat(slice.previousTerm()).as(context).isEqualTo(termOf(first - 1));
        }
        assertThat(served).isGreaterThan(200);
    }

    private long durableIndex() {
        return wal.reader().orElseThrow().durableIndex();
    }

    private long durableIndexAfterReopen() {
        wal.close();
        wal = Wal.open(options(), Wal.read(folder).orElseThrow());
        return durableIndex();
    }

    @Test
    void knowsItsLastDurableEntry() {
        assertThat(List.of(durableIndex(), durableIndexAfterReopen())).containsOnly(0L);
        append(1, 10);
        assertThat(List.of(durableIndex(), durableIndexAfterReopen())).containsOnly(10L);
        wal.append(List.of(), new HardState(++term, 0, 0));
        assertThat(durableIndex()).isEqualTo(10);
        append(5, 2);
        assertThat(List.of(durableIndex(), durableIndexAfterReopen())).containsOnly(6L);
        committed = 20;
        wal.install(new Snapshot(new SnapshotMark(20, ++term, ConfState.EMPTY), Bytes.EMPTY));
        assertThat(List.of(durableIndex(), durableIndexAfterReopen())).containsOnly(20L);
        append(21, 1);
        assertThat(durableIndex()).isEqualTo(21);
    }

    @Test
    void reportsADamagedEntry() throws IOException {
        append(1, 200);
        try (FileChannel file =
                FileChannel.open(folder.resolve(new WalSegment(0, 0).name()), StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4, 5, 6, 7, 8}), 8000);
        }

        assertThatThrownBy(() -> wal.reader().orElseThrow().read(1, 200, Long.MAX_VALUE))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContaining("cannot read entry 1");
    }
}
