/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests which writes go into holes, and which onto zeroes. */
class WalSparseTest {
    private static final int SEGMENT_BYTES = 512 << 10;
    private static final int BLOCKS = SEGMENT_BYTES / LogFiles.ALIGNMENT;

    private final Random random = new Random(1);
    private final CrashingDisk disk = new CrashingDisk(random, true);
    private final List<Entry> written = new ArrayList<>();

    private Wal create() {
        disk.loseAtWrite(Integer.MAX_VALUE);
        WalOptions options = new WalOptions(
                Path.of("wal"),
                Path.of("snap"),
                SEGMENT_BYTES,
                WalOptions.Retention.ALL,
                true,
                () -> Bytes.EMPTY,
                Wal.Observer.NONE);
        return Wal.create(options, disk, new CrashingDisk(random, true), 1, 2);
    }

    private void write(Wal wal, int count, int bytes) {
        for (int i = 0; i < count; i++) {
            byte[] data = new byte[bytes];
            random.nextBytes(data);
            Entry entry = new Entry(1, written.size() + 1L, EntryType.NORMAL, Bytes.wrap(data));
            wal.append(List.of(entry), new HardState(1, 1, 0));
            written.add(entry);
        }
    }

    @Test
    void writesLargeEntriesOnce() {
        try (Wal wal = create()) {
            write(wal, 50, 64_000);
        }
        assertThat(disk.writtenBytes()).isLessThan(SEGMENT_BYTES + 50 * 67_000);
    }

    @Test
    void keepsTheZeroesForSmallWritesWithAFewLargeOnes() {
        try (Wal wal = create()) {
            for (int i = 0; i < 10; i++) {
                write(wal, 30, 100);
                write(wal, 1, 64_000);
            }
        }
        assertThat(disk.allocatingWrites()).isZero();
    }

    @Test
    void returnsToZeroesWithinTheSparseFileAfterABurst() throws IOException {
        try (Wal wal = create()) {
            write(wal, 12, 64_000); // the second file is half full, and the third is prepared
            write(wal, BLOCKS / 4, 100);
            int before = disk.allocatingWrites();
            write(wal, BLOCKS, 100);
            assertThat(disk.allocatingWrites() - before)
                    .as("one for each window")
                    .isBetween(3, 5);
            assertThat(WalScan.read(disk, 0, 0, mark -> true).orElseThrow().entries())
                    .isEqualTo(written);

            write(wal, BLOCKS / 2, 100);
            before = disk.allocatingWrites();
            write(wal, BLOCKS, 100);
            assertThat(disk.allocatingWrites()).isEqualTo(before);
        }
    }
}
