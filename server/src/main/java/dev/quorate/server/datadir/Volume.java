/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.datadir;

import dev.quorate.api.storage.StorageEngine;
import dev.quorate.files.DurableFiles;
import dev.quorate.logging.Logs;
import dev.quorate.raft.log.Wal;
import dev.quorate.raft.node.LogLimits;
import dev.quorate.raft.node.LogRoom;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;

/**
 * The file system of a data directory. Thread-safe.
 *
 * @param reserveBytes space that is kept for the log and for a compaction; 0 for none
 * @param freeBytes returns the space that the member can still use
 */
@API(status = API.Status.INTERNAL)
public record Volume(long reserveBytes, LongSupplier freeBytes) {
    public static final long UNLIMITED_BYTES = Long.MAX_VALUE / 2;

    /** The volume of a member in memory. */
    public static final Volume UNLIMITED = new Volume(0, () -> UNLIMITED_BYTES);

    private static final long RESERVE_BYTES_MAX = 1L << 30;
    private static final long MIB = 1 << 20;

    /** Returns the volume of a directory. Its reserve, if any, is a quarter of its size, at most 1 GiB. */
    public static Volume of(Path directory, boolean reserves) {
        long total = DurableFiles.totalBytes(directory);
        if (total > 0) {
            // If the directory is deleted, its free space is unknown. That must not read as a full disk.
            return new Volume(
                    reserves ? Math.min(total / 4, RESERVE_BYTES_MAX) : 0,
                    () -> Math.min(UNLIMITED_BYTES, DurableFiles.freeBytes(directory)));
        } else if (reserves) {
            Logs.of(Volume.class)
                    .warn("the file system of the data dir reports no size, so a full disk stops the member");
        }
        return UNLIMITED;
    }

    /**
     * Returns the size of a log file. Five retained files, a further one and the prepared one fit into half the
     * reserve.
     */
    public long segmentBytes() {
        return reserveBytes == 0
                ? Wal.SEGMENT_BYTES
                : Math.min(Wal.SEGMENT_BYTES, Math.max(1, reserveBytes / 16 / MIB) * MIB);
    }

    /**
     * Returns the room for entries that a leader keeps for its followers. The store's pending writes come first.
     *
     * @param wal the volume of the WAL, which may be another one. It needs room for its next two files
     */
    public LogRoom roomBeside(StorageEngine engine, Volume wal) {
        return new LogRoom(
                () -> Math.max(engine.sizeOnDisk(), engine.uncompressedSize()),
                () -> Math.min(
                        freeBytes.getAsLong() - engine.diskBytesNeeded() - reserveBytes,
                        wal.freeBytes.getAsLong() - 2 * segmentBytes()));
    }

    /** Returns whether a defragmentation under writes leaves the reserve, and at least the next log file. */
    public boolean hasRoomToDefragment(StorageEngine engine) {
        long needed = engine.diskBytesNeeded();
        return freeBesideCopy(freeBytes.getAsLong() - needed, engine.sizeInUse(), reserveBytes)
                >= Math.max(reserveBytes, segmentBytes());
    }

    /** Returns the free space that a defragmentation leaves. Writes that go on meanwhile need the reserve. */
    public static long freeBesideCopy(long free, long used, long reserve) {
        return free - used - used / 8 - Math.max(MIB, reserve / 16);
    }

    /** Lowers the limits for a small volume, so that log files are released in time and pending writes fit. */
    public LogLimits fit(LogLimits limits) {
        return segmentBytes() == Wal.SEGMENT_BYTES
                ? limits
                : new LogLimits(
                        limits.snapshotEntries(),
                        Math.min(limits.snapshotBytes(), segmentBytes()),
                        limits.catchUpEntries(),
                        limits.catchUpBytes(),
                        limits.catchUpBytesMax(),
                        limits.transferBytesMax(),
                        Math.min(limits.pendingBytesMax(), Math.max(8 * MIB, reserveBytes / 4)));
    }
}
