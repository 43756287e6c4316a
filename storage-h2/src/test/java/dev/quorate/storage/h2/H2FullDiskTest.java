/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.h2;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageException;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.contract.NumberedBatches;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.h2.store.fs.FilePath;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The journal must not fill a disk that has space for the rows. */
@Timeout(120)
final class H2FullDiskTest {
    private static final String SCHEME = AtomicFilePath.SCHEME + ":" + CrashDiskPath.SCHEME + ":";
    private static final int MIB = 1 << 20;
    private static final int ROWS_PER_MIB = 256;

    private final CrashDisk disk = new CrashDisk(new Random(0));
    private long mark;

    @BeforeEach
    void addDisk() {
        FilePath.register(new CrashDiskPath(disk, ""));
    }

    @AfterEach
    void removeDisk() {
        FilePath.unregister(new CrashDiskPath(disk, ""));
    }

    private StorageEngine open() {
        H2Limits limits = new H2Limits(1, 128 * MIB);
        return H2EngineProvider.open(
                SCHEME, Path.of("/store"), NumberedBatches.BUCKETS, false, limits, disk::freeBytes);
    }

    private static Bytes key(int row) {
        return Bytes.utf8(Integer.toString(1_000_000 + row));
    }

    private void write(StorageEngine engine, int mib) {
        Bytes value = Bytes.wrap(new byte[MIB / ROWS_PER_MIB]);
        for (int row = 0; row < mib * ROWS_PER_MIB; row++) {
            engine.write(new WriteBatch().put(NumberedBatches.ROWS, key(row), value), ++mark);
        }
    }

    /** A member replays its log at this rate when it restarts. */
    @Test
    void storesABurstThatFitsOnlyOnce() {
        disk.setCapacity(12 * MIB);
        try (StorageEngine engine = open()) {
            write(engine, 9);
            engine.flush();
        }
    }

    @Test
    void deletesAndDefragmentsOnANearlyFullDisk() {
        disk.setCapacity(32 * MIB);
        try (StorageEngine engine = open()) {
            write(engine, 24);
            engine.flush();
            for (int row = 0; row < 24 * ROWS_PER_MIB; row++) {
                if (row % 8 != 0) {
                    engine.write(new WriteBatch().delete(NumberedBatches.ROWS, key(row)), ++mark);
                }
            }
            engine.compact();
            assertThat(engine.sizeOnDisk()).isLessThan(20 * MIB);
        }
    }

    private void writeLargeRow(StorageEngine engine, int row) {
        engine.write(new WriteBatch().put(NumberedBatches.ROWS, key(row), Bytes.wrap(new byte[MIB])), ++mark);
        engine.flush();
    }

    private void leaveFree(long bytes) {
        disk.setCapacity(Long.MAX_VALUE);
        disk.setCapacity(Long.MAX_VALUE - disk.freeBytes() + bytes);
    }

    @Test
    void reportsTheLargeNeighboursThatTheNextWriteCopies() {
        try (StorageEngine engine = open()) {
            for (int row = 0; row < 8; row++) {
                writeLargeRow(engine, row);
                leaveFree(engine.diskBytesNeeded() + 2 * MIB + MIB / 4); // the next row itself, twice
            }
        }
    }

    @Test
    void commitsWithinTheSpaceThatItReports() {
        try (StorageEngine engine = open()) {
            write(engine, 4);
            synchronized (engine) { // excludes a commit in the background
                long taken = Long.MAX_VALUE - disk.freeBytes();
                disk.setCapacity(taken + engine.diskBytesNeeded() + MIB / 4);
                engine.flush();
                assertThat(engine.diskBytesNeeded()).isLessThan(MIB / 32);
            }
        }
    }

    /** MVStore closes itself after a failed write, and a reader may notice that before the writer reports it. */
    @Test
    void aReadAfterAFailedWriteNamesItsCause() {
        try (StorageEngine engine = open()) {
            write(engine, 4);
            engine.flush();
        }
        MvStoreEngine engine = (MvStoreEngine) open();
        IOException full = new IOException("No space left on device");
        assertThatThrownBy(() -> engine.store.panic(full)).hasCause(full);
        assertThatThrownBy(() -> engine.get(NumberedBatches.ROWS, key(ROWS_PER_MIB)))
                .isInstanceOf(StorageException.class)
                .hasRootCause(full);
        assertThatThrownBy(engine::close).hasRootCause(full);
    }

    @Test
    void releasesTheJournalOfASyncThatFoundTheDiskFull() {
        StorageEngine engine = open();
        synchronized (engine) {
            write(engine, 4);
            disk.setCapacity(Long.MAX_VALUE - disk.freeBytes() + 3 * MIB);
            assertThatThrownBy(engine::flush)
                    .isInstanceOf(StorageException.class)
                    .matches(e -> !ChecksumException.isIn(e));
        }
        engine.close();
        try (StorageEngine reopened = open()) {
            assertThat(disk.freeBytes()).isGreaterThan(2 * MIB);
            assertThat(reopened.durableMark()).isZero();
        }
    }
}
