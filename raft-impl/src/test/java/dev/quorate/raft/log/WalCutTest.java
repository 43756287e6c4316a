/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files that were cut short, and files that have another size than the pre-written one for a good reason. */
class WalCutTest {
    private static final int SEGMENT_BYTES = 32 << 10;
    private static final String FIRST = new WalSegment(0, 0).name();
    private static final WalOptions OPTIONS = new WalOptions(
            Path.of("wal"),
            Path.of("snap"),
            SEGMENT_BYTES,
            WalOptions.Retention.ALL,
            true,
            () -> Bytes.EMPTY,
            Wal.Observer.NONE);

    private final CrashingDisk disk = new CrashingDisk(new Random(1), true);

    @BeforeEach
    void neverCrash() {
        disk.loseAtWrite(Integer.MAX_VALUE);
    }

    private static Entry entry(long index, int bytes) {
        byte[] data = new byte[bytes];
        Arrays.fill(data, (byte) (index % 2));
        return new Entry(1, index, EntryType.NORMAL, Bytes.wrap(data));
    }

    /** Writes batches of 4096 bytes with two entries each, and returns the name of the last file. */
    private String write(int batches) {
        try (Wal wal = Wal.create(OPTIONS, disk, disk, 1, 2)) {
            for (long last = 2; last <= 2L * batches; last += 2) {
                wal.append(List.of(entry(last - 1, 900), entry(last, 900)), new HardState(1, 1, last - 2));
            }
        }
        return disk.list().getLast();
    }

    private WalContent read() throws IOException {
        return WalScan.read(disk, 0, 0, mark -> true).orElseThrow();
    }

    private void assertRefused(String name, int size) throws IOException {
        disk.truncate(name, size);
        assertThatThrownBy(this::read, "cut at %d", size)
                .isInstanceOf(WalDamagedException.class)
                .hasMessageContainingAll(name, "cut short", "Replace this member")
                .matches(e -> !ChecksumException.isIn(e));
    }

    private void assertContinues(long lastIndex) throws IOException {
        assertThat(read().lastIndex()).isEqualTo(lastIndex);
        try (Wal wal = Wal.open(OPTIONS, disk, disk, read())) {
            wal.append(List.of(entry(lastIndex + 1, 10)), new HardState(1, 1, lastIndex));
        }
        assertThat(read().lastIndex()).isEqualTo(lastIndex + 1);
    }

    /** Records begin at multiples of 8 bytes, so the cuts include all of their boundaries. */
    @ParameterizedTest
    @ValueSource(ints = {2, 9})
    void refusesEachCutThatMayHaveRemovedARecord(int batches) throws IOException {
        String last = write(batches);
        for (int size = (int) read().end().validEnd() + 4; size >= 0; size -= 4) {
            assertRefused(last, size);
        }
    }

    @Test
    void refusesAnEmptyFileBeforeTheLast() throws IOException {
        write(14); // the third file has no entries yet
        assertRefused(disk.list().get(1), 0);
    }

    /** A crash before the next file is renamed leaves the same files as the loss of that file. */
    @ParameterizedTest
    @CsvSource({"9, 14", "16, 28"})
    void warnsOfAFullFileWithoutASuccessor(int batches, long lastIndex) throws IOException {
        String last = write(batches);
        assertThat(read().missingSuccessor()).isEmpty();
        disk.delete(last);
        String full = disk.list().getLast();
        assertThat(read().missingSuccessor().orElseThrow())
                .contains(full, "after entry " + lastIndex, "Replace this member");
        assertContinues(lastIndex);
        assertThat(read().missingSuccessor()).isEmpty();
    }

    @Test
    void warnsOfARepairedFileWithoutASuccessor() throws IOException {
        disk.copy(write(2), FIRST + ".broken", SEGMENT_BYTES);
        assertContinues(4);
        disk.delete(new WalSegment(1, 5).name());
        assertThat(read().missingSuccessor().orElseThrow()).contains(FIRST, "after entry 4");
    }

    @Test
    void acceptsACutThatRemovedOnlyZeroes() throws IOException {
        disk.truncate(write(2), read().end().validEnd() + 8);
        assertContinues(4);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4096, 8192})
    void acceptsAFileThatWasGrowingPastItsSize(int extraBytes) throws IOException {
        write(6);
        try (Wal wal = Wal.open(OPTIONS, disk, disk, read())) {
            wal.append(List.of(entry(13, 10_000)), new HardState(1, 1, 12));
        }
        disk.delete(disk.list().get(1));
        disk.truncate(FIRST, SEGMENT_BYTES + extraBytes);
        assertContinues(extraBytes == 8192 ? 13 : 12);
    }

    /** With some of these sizes, only the padding is torn, after its mark and before the size of the file. */
    @Test
    void acceptsATornWriteThatFillsTheFile() throws IOException {
        byte[] before = disk.read(write(6));
        for (int bytes = 400; bytes < 512; bytes += 8) {
            disk.write(FIRST, before);
            try (Wal wal = Wal.open(OPTIONS, disk, disk, read())) {
                wal.append(List.of(entry(13, bytes)), new HardState(1, 1, 12));
            }
            disk.delete(disk.list().get(1));
            disk.erase(FIRST, SEGMENT_BYTES - 4096 + 512, SEGMENT_BYTES);
            assertThat(read().lastIndex()).isBetween(12L, 13L);
        }
    }

    @Test
    void repairsATornWriteAfterTheDiskWasFull() throws IOException {
        byte[] data = disk.read(write(2));
        Arrays.fill(data, 8192 + 512, 8192 + 1024, (byte) 0);
        disk.write(FIRST, data);
        assertThat(read().tornTail().orElseThrow()).contains("at offset 8192 of file " + FIRST, "after entry 2");

        disk.refuseFiles(1);
        assertThatThrownBy(() -> Wal.open(OPTIONS, disk, disk, read())).isInstanceOf(UncheckedIOException.class);
        disk.delete(FIRST + ".broken"); // to free space
        assertContinues(2);
    }

    @Test
    void staysReadableIfARepairEndsBeforeTheTruncation() throws IOException {
        byte[] data = disk.read(write(2));
        Arrays.fill(data, 8192 + 512, 8192 + 1024, (byte) 0);
        disk.write(FIRST, data);
        LogFiles withoutTruncation = (LogFiles) Proxy.newProxyInstance(
                LogFiles.class.getClassLoader(),
                new Class<?>[] {LogFiles.class},
                (proxy, method, arguments) ->
                        method.getName().equals("truncate") ? null : method.invoke(disk, arguments));
        Wal.open(OPTIONS, withoutTruncation, disk, read()).close();
        assertContinues(2);
    }

    @Test
    void acceptsAFileThatARepairHasTruncated() throws IOException {
        disk.copy(write(2), FIRST + ".broken", SEGMENT_BYTES);
        disk.truncate(FIRST, 8192);
        assertContinues(2);
    }

    /** Writes a first file without zeroes at its end, as etcd does or, with padding, an earlier release. */
    private void writeForeign(boolean padded, int entryBytes) {
        RecordBuffer records = new RecordBuffer(0);
        records.crc();
        records.metadata(Bytes.wrap(new byte[] {8, 1, 16, 2}));
        records.snapshot(SnapshotMark.NONE);
        for (int index = 1; index <= 2; index++) {
            int position = index == 1 ? 0 : records.size();
            records.entry(entry(index, entryBytes));
            if (padded) {
                records.pad(position, 0);
            }
        }
        ByteBuffer file = ByteBuffer.allocate(records.size());
        records.drainTo(file);
        disk.write(FIRST, file.array());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 50})
    void acceptsAShortFileOfEtcd(int missingBytes) throws IOException {
        writeForeign(false, 100);
        disk.truncate(FIRST, disk.size(FIRST) - missingBytes);
        assertThat(read().missingSuccessor()).isEmpty();
        assertContinues(missingBytes == 0 ? 2 : 1);
    }

    /** Its last block holds acknowledged records, which a torn write could destroy. */
    @Test
    void neverContinuesInAFileOfEtcd() throws IOException {
        writeForeign(false, 100);
        disk.write(FIRST, Arrays.copyOf(disk.read(FIRST), SEGMENT_BYTES));
        assertContinues(2);
        assertThat(disk.list()).containsExactly(FIRST, new WalSegment(1, 3).name());
    }

    @Test
    void knowsTheSizesOfEarlierReleases() throws IOException {
        writeForeign(true, 5 << 20); // has grown past 8 MiB
        assertThat(read().lastIndex()).isEqualTo(2);
        assertRefused(FIRST, 6 << 20);
        writeForeign(true, 9 << 20); // a batch begins after 8 MiB, so the file had 64 MB
        assertRefused(FIRST, (int) disk.size(FIRST));
    }

    /** A length that exceeds the file or the memory is no sign of a crash. */
    @Test
    void refusesADamagedLengthInTheLastBatch() throws IOException {
        byte[] data = disk.read(write(2));
        data[8192 + 3] ^= 4;
        disk.write(FIRST, data);
        assertThatThrownBy(this::read).hasMessageContaining("offset 8192: a record has the invalid length");
    }

    @Test
    void refusesGarbageWhoseLengthReachesTheZeroesOfTheLastBatch() throws IOException {
        byte[] data = disk.read(write(2));
        ByteBuffer.wrap(data).order(ByteOrder.LITTLE_ENDIAN).putLong(8192, 4000);
        Arrays.fill(data, 8192 + 8, 8192 + 64, (byte) 0xFF);
        disk.write(FIRST, data);
        assertThatThrownBy(this::read).isInstanceOf(WalDamagedException.class).hasMessageContaining("offset 8192");
    }

    /** No CRC covers the type of a record, and the data of a padding record is ignored. */
    @Test
    void takesNoEntryForPadding() throws IOException {
        try (Wal wal = Wal.create(OPTIONS, disk, disk, 1, 2)) {
            wal.append(List.of(entry(1, 10)), new HardState(1, 1, 0));
            wal.append(List.of(entry(2, 10)), new HardState(1, 1, 0));
        }
        byte[] data = disk.read(FIRST);
        assertThat(data[8192 + 9]).isEqualTo((byte) RecordBuffer.TYPE_ENTRY);
        data[8192 + 9] = RecordBuffer.TYPE_CRC;
        disk.write(FIRST, data);
        assertThatThrownBy(this::read).isInstanceOf(WalDamagedException.class).hasMessageContaining("CRC mismatch");
    }
}
