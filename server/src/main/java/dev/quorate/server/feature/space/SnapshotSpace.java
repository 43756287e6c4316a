/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.space;

import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.member.transfer.ReceivedSnapshots;
import dev.quorate.server.datadir.Volume;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/**
 * The disk space for a snapshot from the leader: its files, and the copy of its rows in the store, unless the store
 * adopts the files.
 *
 * <p>Without the autopilot, only a snapshot whose file does not fit is rejected, and the leader retries as in etcd.
 * Thread-safe, except {@link #checkReplacement}.
 */
final class SnapshotSpace implements ReceivedSnapshots.SpaceCheck {
    private final StorageEngine engine;
    private final Volume volume;
    private final FaultHandler faults;
    private final Supplier<String> keptData;
    private volatile long missingBytes;
    private volatile long rejectedBytes;
    private volatile long rejectedCopyBytes;
    private volatile boolean lacking; // with a margin, so that a store at the limit does not flood the log

    SnapshotSpace(StorageEngine engine, Volume volume, FaultHandler faults, Supplier<String> keptData) {
        this.engine = engine;
        this.volume = volume;
        this.faults = faults;
        this.keptData = keptData;
    }

    void register(Metrics metrics) {
        metrics.gauge(
                "quorate_disk_replacement_missing_bytes",
                "The disk space that this member lacks to be replaced on its volume from a snapshot. 0 if none.",
                () -> (double) missingBytes);
    }

    /** The installation reuses the space of the present store. Its pages and the WAL need a margin. */
    private long neededBytes(long snapshotBytes, long copyBytes, long storeBytes) {
        return snapshotBytes + Math.max(0, copyBytes - storeBytes) + snapshotBytes / 16 + volume.reserveBytes() / 8;
    }

    @Override
    public BiPredicate<Long, Long> measure() {
        long free = volume.freeBytes().getAsLong();
        long stored = engine.sizeOnDisk();
        return (bytes, copy) -> (volume.reserveBytes() > 0 ? neededBytes(bytes, copy, stored) : bytes) <= free;
    }

    @Override
    public IOException reject(long snapshotBytes, long copyBytes, boolean temporary) {
        long needed = neededBytes(snapshotBytes, copyBytes, engine.sizeOnDisk());
        long free = volume.freeBytes().getAsLong();
        rejectedCopyBytes = copyBytes;
        rejectedBytes = snapshotBytes;
        IOException rejection = new DiskFullException("the snapshot of the leader does not fit on the disk: its "
                + snapshotBytes + (copyBytes == 0 ? " bytes and a margin" : " bytes and their copy in the store")
                + " need "
                + needed + " bytes, and " + free
                + " are free; enlarge the volume or move other files off it, then restart this member" + kept());
        if (volume.reserveBytes() > 0 && !temporary) {
            faults.fail(rejection); // otherwise the leader would send its whole store again and again
        }
        return rejection;
    }

    /** Finds out whether this member could join again. It keeps its present data until it has caught up. */
    void checkReplacement() {
        long bytes = engine.uncompressedSize(); // includes the unused part of pages
        long needed = neededBytes(bytes, engine.tableFiles().isPresent() ? 0 : bytes, 0);
        long available = volume.freeBytes().getAsLong();
        missingBytes = Math.max(0, needed - available);
        lacking = missingBytes > 0 || (lacking && available < needed + needed / 64);
    }

    List<Problem> problems() {
        List<Problem> found = new ArrayList<>();
        if (lacking) {
            found.add(replacement(missingBytes));
        }
        if (rejectedBytes > 0 && !measure().test(rejectedBytes, rejectedCopyBytes)) {
            found.add(ProblemCode.DISK_FULL.of(
                    "snapshot",
                    "the leader's snapshot of " + rejectedBytes + " bytes does not fit on the disk" + kept()));
        } else {
            rejectedBytes = 0;
        }
        return found;
    }

    private Problem replacement(long missingBytes) {
        return ProblemCode.DISK_REPLACEMENT.of("this member could not be replaced: its volume lacks "
                + (missingBytes / (1 << 20) + 1) + " MiB to install a snapshot beside the present data" + kept());
    }

    private String kept() {
        String phrase = keptData.get();
        return phrase.isEmpty() ? "" : "; " + phrase;
    }
}
