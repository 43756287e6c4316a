/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.apiguardian.api.API;

/**
 * Options of a log. Immutable.
 *
 * @param folder directory of the WAL files
 * @param snapshotFolder directory of the {@code .snap} files
 * @param segmentBytes size after which a new file is started, a multiple of 4096
 * @param retention number of files to keep
 * @param sync whether writes are durable; if false, a crash loses data
 * @param membership provides the membership for {@code .snap} files
 * @param observer measures the writes
 */
@API(status = API.Status.INTERNAL)
public record WalOptions(
        Path folder,
        Path snapshotFolder,
        long segmentBytes,
        Retention retention,
        boolean sync,
        Supplier<Bytes> membership,
        Wal.Observer observer) {
    /**
     * Number of files that a log keeps after a snapshot has made them obsolete.
     *
     * @param segmentsMax number of WAL files to keep, 0 for all
     * @param snapshotsMax number of {@code .snap} files to keep, 0 for all
     */
    public record Retention(int segmentsMax, int snapshotsMax) {
        /** Keeps all files. */
        public static final Retention ALL = new Retention(0, 0);
    }

    /**
     * Returns options for a log that has durable writes and etcd's file size, keeps all files, and is not measured.
     *
     * @param folder directory of the WAL files
     * @param snapshotFolder directory of the {@code .snap} files
     * @param membership content for {@code .snap} files
     */
    public static WalOptions of(Path folder, Path snapshotFolder, Bytes membership) {
        return new WalOptions(
                folder, snapshotFolder, Wal.SEGMENT_BYTES, Retention.ALL, true, () -> membership, Wal.Observer.NONE);
    }
}
