/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.rollback;

import dev.quorate.ctl.rollback.Plan.Change;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Records at the end of a {@link Plan} that say which changes its rollback and its undo have written. A transaction is
 * durably recorded before it is sent, and again when its outcome is known. Without the second record, its changes stay
 * in doubt: it may still be applied, and another client may make the same changes. Before its end, a run records the
 * changes that it has left in doubt.
 *
 * <pre>
 * kind (1 byte), direction (1 byte: 0 rollback, 1 undo), position of the first change (4 bytes),
 * bitmap of the changes from that position on (16 bytes, lowest bit first), revision (8 bytes), CRC-32C (4 bytes)
 * </pre>
 */
final class Journal {
    /** Number of consecutive positions that a record can name. */
    static final int SPAN = 128;

    private static final int RECORD_BYTES = 2 + Integer.BYTES + SPAN / 8 + Long.BYTES + Integer.BYTES;

    private static final byte SENT = 'S';
    private static final byte WRITTEN = 'W';
    private static final byte REJECTED = 'R';
    private static final byte LEFT = 'L';
    private static final byte FINISHED = 'F';
    private static final byte CLOSED = 'D';

    final Direction rollback;
    final Direction undo;

    private final FileChannel channel;
    private long end;
    private long lastRevision;

    /**
     * Reads the records from an offset on. A crash can tear only the last one, which the next record overwrites.
     *
     * @param unrecorded whether an older release may have written any change
     */
    Journal(Path file, FileChannel channel, long start, int changes, boolean unrecorded) throws IOException {
        this.channel = channel;
        this.rollback = new Direction(0, changes);
        this.undo = new Direction(1, changes);
        Arrays.fill(rollback.unanswered, unrecorded ? 1 : 0);
        long size = channel.size();
        channel.position(start);
        for (end = start; end + RECORD_BYTES <= size; end += RECORD_BYTES) {
            ByteBuffer record = ByteBuffer.wrap(Channels.newInputStream(channel).readNBytes(RECORD_BYTES));
            if (record.getInt(RECORD_BYTES - Integer.BYTES) == checksum(record)) {
                replay(record);
            } else if (end + RECORD_BYTES == size) {
                break;
            } else {
                throw new IOException("the plan " + file + " is corrupt at byte " + end + ", so it no longer says which"
                        + " keys it has written; start a new rollback with another plan file");
            }
        }
    }

    private static int checksum(ByteBuffer record) {
        CRC32C sum = new CRC32C();
        sum.update(record.slice(0, RECORD_BYTES - Integer.BYTES));
        return (int) sum.getValue();
    }

    private void replay(ByteBuffer record) {
        byte kind = record.get();
        Direction direction = record.get() == 0 ? rollback : undo;
        int first = record.getInt();
        byte[] bitmap = new byte[SPAN / 8];
        record.get(bitmap);
        long revision = record.getLong();
        lastRevision = Math.max(lastRevision, revision);
        BitSet.valueOf(bitmap).stream().forEach(offset -> {
            if (kind == LEFT) {
                direction.left.set(first + offset);
            } else {
                direction.unanswered[first + offset] += kind == SENT ? 1 : -1;
            }
            if (kind == WRITTEN) {
                direction.revisions[first + offset] = revision;
            }
        });
        direction.finished |= kind == FINISHED || kind == CLOSED;
        direction.closed |= kind == CLOSED;
    }

    /** Returns the number of bytes after the last intact record. */
    long tornBytes() throws IOException {
        return channel.size() - end;
    }

    /** Returns the revision of the last recorded write, or 0. */
    long lastRevision() {
        return lastRevision;
    }

    /** The transactions of the rollback, or those of its undo. */
    final class Direction {
        private final int code;
        private final long[] revisions;
        private final int[] unanswered;
        private final BitSet left = new BitSet();
        private boolean finished;
        private boolean closed;

        private Direction(int code, int changes) {
            this.code = code;
            this.revisions = new long[changes];
            this.unanswered = new int[changes];
        }

        /** Returns the revision at which a change was written; 0 if no response has confirmed a write. */
        long revision(Change change) {
            return revisions[change.position()];
        }

        boolean isInDoubt(Change change) {
            return revision(change) == 0 && unanswered[change.position()] > 0;
        }

        /** Returns whether a run has skipped a change because it was in doubt. */
        boolean wasLeft(Change change) {
            return left.get(change.position());
        }

        boolean mayHaveWritten() {
            return Arrays.stream(revisions).anyMatch(revision -> revision > 0)
                    || Arrays.stream(unanswered).anyMatch(transactions -> transactions > 0);
        }

        /** Returns whether a run has dealt with every change that is not in doubt. */
        boolean isFinished() {
            return finished;
        }

        /** Returns whether a run has finished, and has left no change for {@code --include-doubtful}. */
        boolean isClosed() {
            return closed;
        }

        void recordSent(List<Change> changes) throws IOException {
            append(SENT, changes, 0);
        }

        void recordWritten(List<Change> changes, long revision) throws IOException {
            append(WRITTEN, changes, revision);
        }

        void recordRejected(List<Change> changes) throws IOException {
            append(REJECTED, changes, 0);
        }

        void recordLeft(BitSet positions) throws IOException {
            for (int first = positions.nextSetBit(0); first >= 0; first = positions.nextSetBit(first + SPAN)) {
                append(LEFT, first, positions.get(first, first + SPAN), 0);
            }
        }

        void recordFinished(boolean close) throws IOException {
            append(close ? CLOSED : FINISHED, List.of(), 0);
        }

        private void append(byte kind, List<Change> changes, long revision) throws IOException {
            int first = changes.isEmpty() ? 0 : changes.get(0).position();
            BitSet offsets = new BitSet();
            changes.forEach(change -> offsets.set(change.position() - first));
            append(kind, first, offsets, revision);
        }

        private void append(byte kind, int first, BitSet offsets, long revision) throws IOException {
            byte[] bitmap = Arrays.copyOf(offsets.toByteArray(), SPAN / 8);
            ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES);
            record.put(kind).put((byte) code).putInt(first).put(bitmap).putLong(revision);
            record.putInt(checksum(record)).flip();
            while (record.hasRemaining()) {
                channel.write(record, end + record.position());
            }
            channel.force(false);
            end += RECORD_BYTES;
            replay(record.flip());
        }
    }
}
