/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Size with which Quorate has pre-written a file. No crash makes the last file shorter, so one that is shorter may have
 * lost acknowledged batches. The files of etcd have no such size, since etcd appends to a file that it has truncated.
 */
final class PrewrittenSize {
    private long batchPosition = -1; // of the last complete batch; negative without one
    private long recordedBytes;

    /** Called with the data of each padding record, see {@link RecordBuffer}. */
    void padding(Bytes data) {
        ByteBuffer fields = ByteBuffer.wrap(data.sharedArray(), data.sharedOffset(), data.length())
                .slice()
                .order(ByteOrder.LITTLE_ENDIAN);
        batchPosition = data.length() < 16 ? 0 : fields.getLong(8);
        long recorded = data.length() < 24 ? 0 : fields.getLong(16);
        if (recorded != 0) { // no CRC covers the padding, so an interrupted write can leave zeroes here
            recordedBytes = recorded;
        }
    }

    private long bytes(WalSegment segment, WalReader file) {
        if (batchPosition < 0) { // written by etcd, unless it ends within the first batch, which has no entries
            return file.lastIndex() == 0 ? LogFiles.ALIGNMENT : 0;
        }
        if (recordedBytes > 0) {
            return recordedBytes;
        }
        // Earlier releases recorded no size. In the first of them, file 0 had the full size too.
        boolean small = segment.number() == 0 && batchPosition < Wal.FIRST_SEGMENT_BYTES;
        return small ? Wal.FIRST_SEGMENT_BYTES : Wal.SEGMENT_BYTES;
    }

    /** Returns whether the records fill a file, so that its writer has gone on to create the next one. */
    boolean isFull(LogFiles files, WalSegment segment, WalReader file) throws IOException {
        long room = Math.min(files.size(segment.name()), bytes(segment, file));
        return file.validEnd() >= (file.endsWithPadding() ? room : Wal.SEGMENT_BYTES);
    }

    /**
     * Refuses a last file that was cut short. Accepts it if zeroes after the last record show that only zeroes are
     * missing, or if a repair by etcd or by an earlier release has truncated it.
     */
    void check(LogFiles files, WalSegment segment, WalReader file) throws IOException {
        long size = files.size(segment.name());
        boolean endsWithZeroes = file.dataEnd() == file.validEnd() && file.validEnd() + 8 <= size;
        if (size < bytes(segment, file) && !endsWithZeroes && !files.list().contains(segment.brokenName())) {
            throw new WalDamagedException(
                    segment.name(),
                    size,
                    "the file was cut short, as by an interrupted copy or a repair of the file system, so confirmed"
                            + " writes" + (file.lastIndex() == 0 ? "" : " after entry " + file.lastIndex())
                            + " may be missing");
        }
    }
}
