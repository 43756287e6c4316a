/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes records in the format of etcd's WAL, until they are written as one batch.
 *
 * <pre>
 * frame:  8 bytes, little-endian: length of the record (56 bits), number of padding bytes (top byte, 0x80 set if any)
 *         record (walpb.Record: type 1, crc 2, data 3), then padding to a multiple of 8
 * batch:  frames, then a record of type crc with data that pads the batch to a multiple of 4096
 * </pre>
 *
 * <p>The padding record is valid for etcd, which ignores the data of records of this type. Its data begins with
 * {@link #MARK} and the position of the batch. With these, a reader distinguishes a torn last batch from damage in the
 * middle of the log. The pre-written size of the file follows, by which a reader detects a file that was cut short;
 * earlier releases wrote zeroes there. Not thread-safe.
 */
final class RecordBuffer {
    static final int TYPE_METADATA = 1;
    static final int TYPE_ENTRY = 2;
    static final int TYPE_STATE = 3;
    static final int TYPE_CRC = 4;
    static final int TYPE_SNAPSHOT = 5;

    /** First bytes of a padding record's data: "quorate" and a zero. Position and size follow, in 8 bytes each. */
    static final byte[] MARK = {'q', 'u', 'o', 'r', 'a', 't', 'e', 0};

    // frame header, type, crc and length of the data: at most 8 + 2 + 6 + 6
    private static final int HEADER_BYTES_MAX = 32;
    private static final int PADDING_RECORD_MIN = 48; // frame of a padding record with mark, position and size

    private static final int BUFFER_BYTES_MIN = 64 << 10;

    private final Crc32c crc;
    private byte[] buffer = new byte[BUFFER_BYTES_MIN];
    private int size;

    RecordBuffer(int crcSoFar) {
        crc = new Crc32c(crcSoFar);
    }

    /** Returns the CRC of all records so far. */
    int crcSoFar() {
        return crc.value();
    }

    int size() {
        return size;
    }

    void metadata(Bytes metadata) {
        byte[] data = metadata.toArray();
        record(TYPE_METADATA, data);
    }

    void state(HardState state) {
        record(
                TYPE_STATE,
                new ProtoWriter(32)
                        .varintAlways(1, state.term())
                        .varintAlways(2, state.vote())
                        .varintAlways(3, state.commit())
                        .toArray());
    }

    void snapshot(SnapshotMark mark) {
        ProtoWriter writer = new ProtoWriter(64).varintAlways(1, mark.index()).varintAlways(2, mark.term());
        if (mark.index() > 0) {
            writer.bytesAlways(3, mark.confState().encode());
        }
        record(TYPE_SNAPSHOT, writer.toArray());
    }

    /** Writes the record that begins a file: the CRC of all files before it, which readers continue. */
    void crc() {
        ensureCapacity(0);
        finishRecord(TYPE_CRC, 0, false);
    }

    void entry(Entry entry) {
        Bytes data = entry.data();
        ensureCapacity(data.length() + 40);
        int at = size + HEADER_BYTES_MAX;
        buffer[at++] = 1 << 3;
        buffer[at++] = (byte) entry.type().ordinal();
        buffer[at++] = 2 << 3;
        at = varint(at, entry.term());
        buffer[at++] = 3 << 3;
        at = varint(at, entry.index());
        if (!data.isEmpty()) {
            buffer[at++] = 4 << 3 | 2;
            at = varint(at, data.length());
            data.copyTo(buffer, at);
            at += data.length();
        }
        finishRecord(TYPE_ENTRY, at - size - HEADER_BYTES_MAX, true);
    }

    void record(int type, byte[] data) {
        ensureCapacity(data.length);
        System.arraycopy(data, 0, buffer, size + HEADER_BYTES_MAX, data.length);
        finishRecord(type, data.length, true);
    }

    private void ensureCapacity(int dataMax) {
        int needed = Math.addExact(size, dataMax + HEADER_BYTES_MAX + 8);
        if (buffer.length < needed) {
            buffer = Arrays.copyOf(buffer, Math.max(buffer.length * 2, needed));
        }
    }

    /**
     * Inserts frame header, type and crc before the data, which was encoded at an offset of {@link #HEADER_BYTES_MAX}.
     */
    private void finishRecord(int type, int dataLength, boolean updateCrc) {
        int data = size + HEADER_BYTES_MAX;
        if (updateCrc) {
            crc.update(buffer, data, dataLength);
        }
        int at = size + 8;
        buffer[at++] = 1 << 3;
        buffer[at++] = (byte) type;
        buffer[at++] = 2 << 3;
        at = varint(at, crc.value() & 0xFFFF_FFFFL);
        if (dataLength > 0) {
            buffer[at++] = 3 << 3 | 2;
            at = varint(at, dataLength);
            System.arraycopy(buffer, data, buffer, at, dataLength);
            at += dataLength;
        }
        finishFrame(at);
    }

    /** Writes header and padding of the frame around a record. */
    private void finishFrame(int recordEnd) {
        int length = recordEnd - size - 8;
        int padding = -length & 7;
        long head = length | (padding == 0 ? 0 : (0x80L | padding) << 56);
        for (int i = 0; i < 8; i++) {
            buffer[size + i] = (byte) (head >>> (8 * i));
        }
        Arrays.fill(buffer, recordEnd, recordEnd + padding, (byte) 0);
        size = recordEnd + padding;
    }

    /** Pads the batch to a multiple of the alignment. The next batch then never overwrites a byte of this one. */
    void pad(long batchPosition, long fileBytes) {
        int room = -size & LogFiles.ALIGNMENT - 1;
        if (room < PADDING_RECORD_MIN) {
            room += LogFiles.ALIGNMENT;
        }
        int needed = Math.addExact(size, room);
        if (buffer.length < needed) {
            buffer = Arrays.copyOf(buffer, Math.max(buffer.length * 2, needed));
        }
        int end = needed;
        int at = size + 8;
        buffer[at++] = 1 << 3;
        buffer[at++] = TYPE_CRC;
        buffer[at++] = 2 << 3;
        at = varint(at, crc.value() & 0xFFFF_FFFFL);
        buffer[at++] = 3 << 3 | 2;
        int dataLength = end - at - 1;
        dataLength -= ProtoWriter.varintSize(dataLength) - 1;
        at = varint(at, dataLength);
        Arrays.fill(buffer, at, end, (byte) 0);
        System.arraycopy(MARK, 0, buffer, at, MARK.length);
        for (int i = 0; i < 8; i++) {
            buffer[at + MARK.length + i] = (byte) (batchPosition >>> (8 * i));
            buffer[at + MARK.length + 8 + i] = (byte) (fileBytes >>> (8 * i));
        }
        finishFrame(at + dataLength);
        if (size != end) {
            throw new IllegalStateException("a batch was padded to " + size + " bytes instead of " + end);
        }
    }

    private int varint(int from, long value) {
        int at = from;
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            buffer[at++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        buffer[at++] = (byte) rest;
        return at;
    }

    /** Moves the batch to a buffer. The next batch continues the CRC. */
    void drainTo(ByteBuffer target) {
        target.put(buffer, 0, size);
        size = 0;
        if (buffer.length > Wal.BUFFER_BYTES_MAX) {
            buffer = new byte[BUFFER_BYTES_MIN];
        }
    }
}
