/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Reads damaged logs. The reader must either throw {@link WalDamagedException} or return correct contents: each entry
 * as it was written, and no entry missing before a complete batch.
 */
class WalFuzzTest {
    private static final int SEGMENT_BYTES = 32 << 10;
    private static final int DAMAGES = Integer.getInteger("quorate.fuzz", 3000);

    private static final int DAMAGES_OF_ONE_LOG = 20;

    private static final WalOptions OPTIONS = new WalOptions(
            Path.of("wal"),
            Path.of("snap"),
            SEGMENT_BYTES,
            WalOptions.Retention.ALL,
            true,
            () -> Bytes.EMPTY,
            Wal.Observer.NONE);

    private final List<Entry> written = new ArrayList<>();
    private final List<Long> batchEnds = new ArrayList<>(); // last index of each batch

    @Test
    void returnsCorrectContentsOrFailsWithOneSeed() {
        TestSeed.forEach(1, seed -> damageOneLog(new Random(seed)));
    }

    @Test
    @Tag("slow")
    void returnsCorrectContentsOrFails() {
        TestSeed.forEach(
                (DAMAGES + DAMAGES_OF_ONE_LOG - 1) / DAMAGES_OF_ONE_LOG, seed -> damageOneLog(new Random(seed)));
    }

    /** A damaged length can reach the zeroes that pad the batch, and no CRC covers the type of a record. */
    @Test
    @Tag("slow")
    void takesNoFlippedBitInTheLastBatchForATornWrite() throws IOException {
        List<Entry> entries = List.of(
                new Entry(2, 1, EntryType.NORMAL, Bytes.EMPTY),
                new Entry(2, 2, EntryType.NORMAL, Bytes.utf8("x".repeat(14))), // one bit is set in its frame
                new Entry(2, 3, EntryType.NORMAL, Bytes.utf8("value")));
        flipEachBit(entries, new HardState(2, 0x8e9e05c52164694dL, 3), 0, 200);
    }

    @Test
    void takesNoHardStateWithoutAVoteForAnEntry() throws IOException {
        flipEachBit(List.of(new Entry(1, 1, EntryType.NORMAL, Bytes.utf8("value"))), new HardState(1, 0, 1), 0, 80);
    }

    /** The padding of the first record ends at a sector boundary, so it looks like the rest of a lost sector. */
    @Test
    void takesNoPaddingForALostSector() throws IOException {
        List<Entry> entries = List.of(
                new Entry(2, 1, EntryType.NORMAL, Bytes.utf8("x".repeat(481))),
                new Entry(2, 2, EntryType.NORMAL, Bytes.utf8("value")));
        flipEachBit(entries, new HardState(2, 0x8e9e05c52164694dL, 2), 0, 8);
    }

    @Test
    void takesNoDamagedRecordThatEndsWithItsSectorForATornWrite() throws IOException {
        List<Entry> entries = List.of(new Entry(2, 1, EntryType.NORMAL, Bytes.utf8("x".repeat(481))));
        flipEachBit(entries, new HardState(2, 0x8e9e05c52164694dL, 1), 100, 101);
    }

    @Test
    void takesNoRecordWithACorrectCrcForATornWrite() throws IOException {
        List<Entry> entries = List.of(new Entry(2, 1, EntryType.NORMAL, Bytes.wrap(new byte[2000])));
        HardState state = new HardState(2, 0x8e9e05c52164694dL, 1);
        flipEachBit(entries, state, 9, 10); // the type
    }

    /** Writes one batch, and flips the bits of some of its bytes. The reader must refuse, or return the whole batch. */
    private static void flipEachBit(List<Entry> entries, HardState state, int from, int to) throws IOException {
        CrashingDisk disk = new CrashingDisk(TestSeed.random(), true);
        disk.loseAtWrite(Integer.MAX_VALUE);
        try (Wal wal = Wal.create(OPTIONS, disk, disk, 1, 2)) {
            wal.append(entries, state);
        }
        String name = new WalSegment(0, 0).name();
        byte[] whole = disk.read(name);
        for (int bit = 8 * from; bit < 8 * to; bit++) {
            byte[] changed = whole.clone();
            changed[LogFiles.ALIGNMENT + bit / 8] ^= (byte) (1 << (bit % 8));
            disk.write(name, changed);
            WalContent content;
            try {
                content = WalScan.read(disk, 0, 0, mark -> true).orElseThrow();
            } catch (WalDamagedException e) {
                continue;
            }
            assertThat(content.entries()).as("bit %d", bit).isEqualTo(entries);
            assertThat(content.state()).as("bit %d", bit).isEqualTo(state);
        }
    }

    private void damageOneLog(Random random) throws IOException {
        CrashingDisk disk = new CrashingDisk(random, true);
        disk.loseAtWrite(Integer.MAX_VALUE);
        long snapshot = write(random, disk);
        List<String> names =
                disk.list().stream().filter(name -> name.endsWith(".wal")).toList();
        for (int i = 0; i < DAMAGES_OF_ONE_LOG; i++) {
            String name = names.get(random.nextInt(names.size()));
            byte[] whole = disk.read(name);
            byte[] data = whole.clone();
            damage(random, data);
            disk.write(name, data);
            check(disk, snapshot, name.equals(names.getLast()));
            disk.write(name, whole);
        }
    }

    private void check(CrashingDisk disk, long snapshot, boolean lastFile) throws IOException {
        WalContent content;
        try {
            content = WalScan.read(disk, 0, 0, mark -> true).orElseThrow();
        } catch (WalDamagedException e) {
            assertThat(e.getMessage()).contains(".wal, offset ");
            return;
        }
        long from = content.snapshot().index();
        assertThat(from).isIn(0L, snapshot);
        assertThat(content.entries()).isEqualTo(written.subList((int) from, (int) content.lastIndex()));
        if (content.lastIndex() < written.size()) {
            assertThat(lastFile).isTrue();
            assertThat(content.lastIndex())
                    .isGreaterThanOrEqualTo(batchEnds.size() < 2 ? 0 : batchEnds.get(batchEnds.size() - 2));
        }
    }

    /** Damages a few bytes within one batch. */
    private static void damage(Random random, byte[] data) {
        int at = random.nextInt(data.length);
        switch (random.nextInt(4)) {
            case 0 -> data[at] ^= (byte) (1 << random.nextInt(8));
            case 1 -> data[at] = (byte) random.nextInt(256);
            case 2 -> {
                at -= at % 512; // a lost sector
                Arrays.fill(data, at, Math.min(at + 512, data.length), (byte) 0);
            }
            default -> {
                int room = Math.min(data.length - at, LogFiles.ALIGNMENT - at % LogFiles.ALIGNMENT);
                byte[] garbage = new byte[Math.min(1 + random.nextInt(64), room)];
                random.nextBytes(garbage);
                System.arraycopy(garbage, 0, data, at, garbage.length);
            }
        }
    }

    /** Writes a log. Returns the index of its snapshot. */
    private long write(Random random, CrashingDisk disk) {
        written.clear();
        batchEnds.clear();
        long snapshot = 0;
        CrashingDisk snapshots = new CrashingDisk(random, true);
        snapshots.loseAtWrite(Integer.MAX_VALUE);
        try (Wal wal = Wal.create(OPTIONS, disk, snapshots, 1, 2)) {
            for (int batch = 1 + random.nextInt(20); batch > 0; batch--) {
                List<Entry> entries = new ArrayList<>();
                for (int i = random.nextInt(5); i >= 0; i--) {
                    byte[] value = new byte[random.nextInt(6) == 0 ? random.nextInt(9000) : random.nextInt(200)];
                    if (random.nextBoolean()) {
                        random.nextBytes(value);
                    }
                    entries.add(
                            new Entry(1, written.size() + entries.size() + 1L, EntryType.NORMAL, Bytes.wrap(value)));
                }
                wal.append(entries, new HardState(1, 1, written.size()));
                written.addAll(entries);
                batchEnds.add((long) written.size());
                if (snapshot == 0 && random.nextInt(12) == 0) {
                    snapshot = written.size();
                    wal.snapshot(new SnapshotMark(snapshot, 1, ConfState.of(List.of(1L), List.of())));
                }
            }
        }
        return snapshot;
    }
}
