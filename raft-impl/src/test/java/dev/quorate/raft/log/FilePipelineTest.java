/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests the log on a disk without space for the next file. */
class FilePipelineTest {
    private static final int SEGMENT_BYTES = 64 << 10;
    private static final WalOptions OPTIONS = new WalOptions(
            Path.of("wal"),
            Path.of("snap"),
            SEGMENT_BYTES,
            new WalOptions.Retention(2, 2),
            true,
            () -> Bytes.EMPTY,
            Wal.Observer.NONE);

    private final CrashingDisk disk = new CrashingDisk(new Random(1), true);
    private long lastIndex;

    private Wal create() {
        disk.loseAtWrite(Integer.MAX_VALUE);
        return Wal.create(OPTIONS, disk, new CrashingDisk(new Random(1), true), 1, 2);
    }

    /** Writes half of a file. */
    private void writeHalf(Wal wal) {
        wal.append(
                List.of(new Entry(1, ++lastIndex, EntryType.NORMAL, Bytes.wrap(new byte[SEGMENT_BYTES / 2]))),
                new HardState(1, 1, 0));
    }

    @Test
    void continuesWhenTheDiskWasFullOnlyWhileTheNextFileWasPrepared() throws IOException {
        try (Wal wal = create()) {
            disk.refuseFiles(1);
            writeHalf(wal);
            writeHalf(wal);
            writeHalf(wal);
        }
        assertThat(WalScan.read(disk, 0, 0, mark -> true).orElseThrow().lastIndex())
                .isEqualTo(3);
        assertThat(disk.list()).hasSize(2);
    }

    @Test
    void failsWhenTheDiskIsStillFullWhenTheNextFileIsNeeded() {
        try (Wal wal = create()) {
            disk.refuseFiles(2);
            writeHalf(wal);
            assertThatThrownBy(() -> writeHalf(wal))
                    .isInstanceOf(UncheckedIOException.class)
                    .hasRootCauseMessage("No space left on device");
        }
    }

    @Test
    void closesWhenTheNextFileCouldNotBePrepared() {
        Wal wal = create();
        disk.refuseFiles(1);
        writeHalf(wal);
        wal.close();
        assertThat(disk.openFiles()).isZero();
    }

    @Test
    void closesItsFilesWhenTheLogCannotBeCreated() {
        disk.loseAtWrite(1);
        assertThatThrownBy(() -> Wal.create(OPTIONS, disk, disk, 1, 2)).isInstanceOf(UncheckedIOException.class);
        assertThat(disk.openFiles()).isZero();
    }
}
