/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.MessageBytes;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of one file of a log and verifies their CRCs. Reads files of etcd 3.4 to 3.7 and of Quorate.
 *
 * <p>The end of the last file may be torn: a crash has interrupted the write of a batch, and some of its 512-byte
 * sectors are still zero. Such a batch was never acknowledged and is ignored ({@link #validEnd}). Any other damage is
 * an error. Not thread-safe. Source: etcd v3.7.1, {@code server/storage/wal/decoder.go}.
 */
final class WalReader {
    private static final int SECTOR = 512;

    /** A snapshot record and the number of entries before it in the file. */
    record SnapshotRecord(SnapshotMark mark, int entriesBefore) {}

    private final List<SnapshotRecord> snapshots = new ArrayList<>();
    private final List<Entry> entries = new ArrayList<>();
    private int count; // number of entries, including dropped ones
    private long entryBytes;
    private long lastIndex;
    private @Nullable HardState state;
    private @Nullable Bytes metadata;
    private Crc32c crc = new Crc32c(0);
    private int firstCrc;
    private boolean hasCrc;
    private int validEnd;
    private int dataEnd;
    private boolean torn;
    private boolean endsWithPadding;

    /**
     * Reads a file.
     *
     * @param name its name, for error messages
     * @param data its content
     * @param last whether it is the last file, which may end with a torn batch
     * @throws WalDamagedException if it is corrupt
     */
    void read(String name, byte[] data, boolean last) {
        int at = 0;
        while (at + 8 <= data.length) {
            long head = littleEndian(data, at);
            if (head == 0) {
                checkTail(name, data, at, last);
                break;
            }
            long length = head & 0x00FF_FFFF_FFFF_FFFFL;
            int padding = head < 0 ? (int) (head >>> 56) & 7 : 0;
            long end = at + 8L + length + padding;
            String error = end > data.length || length > data.length
                    ? "a record of " + length + " bytes exceeds the file"
                    : readRecord(data, at + 8, (int) length);
            if (error != null) {
                boolean beyond = end > data.length;
                if (last && isTorn(data, at, beyond ? data.length : (int) end, beyond)) {
                    torn = true;
                    break;
                }
                throw new WalDamagedException(name, at, error);
            }
            at = (int) end;
        }
        validEnd = at;
        if (last && !torn && at < data.length && !isZero(data, at, data.length)) {
            torn = true; // an incomplete frame header follows
        }
        dataEnd = torn ? data.length : at;
        while (dataEnd > at && data[dataEnd - 1] == 0) {
            dataEnd--;
        }
    }

    /** Checks that only zeroes follow the last record, unless the beginning of the last batch is missing. */
    private void checkTail(String name, byte[] data, int at, boolean last) {
        if (isZero(data, at, data.length)) {
            return;
        }
        if (!last || laterBatchFollows(data, at)) {
            throw new WalDamagedException(name, at, "zeroes instead of a record");
        }
        torn = true;
    }

    private static long littleEndian(byte[] data, int at) {
        long value = 0;
        for (int i = 7; i >= 0; i--) {
            value = value << 8 | (data[at + i] & 0xFF);
        }
        return value;
    }

    /** Reads a record. Returns a description of the error, or null if it is valid. */
    private @Nullable String readRecord(byte[] data, int offset, int length) {
        try {
            long type = 0;
            int sum = 0;
            Bytes content = Bytes.EMPTY;
            ProtoReader reader = new ProtoReader(data, offset, length);
            while (reader.next()) {
                switch (reader.field()) {
                    case 1 -> type = reader.varint();
                    case 2 -> sum = (int) reader.varint();
                    case 3 -> content = reader.bytes();
                    default -> reader.skip();
                }
            }
            if (type == RecordBuffer.TYPE_CRC) {
                endsWithPadding = content.startsWith(Bytes.wrap(RecordBuffer.MARK));
                return checkCrc(sum);
            }
            Crc32c next = new Crc32c(crc.value());
            next.update(content.sharedArray(), content.sharedOffset(), content.length());
            if (next.value() != sum) {
                return String.format(
                        Locale.ROOT, "CRC mismatch: the record has %08x, its data %08x", sum, next.value());
            }
            crc = next;
            endsWithPadding = false;
            hasCrc = true;
            return readContent((int) type, content);
        } catch (MalformedProtoException e) {
            return "invalid record: " + e.getMessage();
        }
    }

    private @Nullable String checkCrc(int sum) {
        if (hasCrc && crc.value() != 0 && crc.value() != sum) {
            return String.format(
                    Locale.ROOT, "CRC mismatch: the log so far has %08x, the record %08x", crc.value(), sum);
        }
        if (!hasCrc) {
            firstCrc = sum;
        }
        crc = new Crc32c(sum);
        hasCrc = true;
        return null;
    }

    private @Nullable String readContent(int type, Bytes content) {
        switch (type) {
            case RecordBuffer.TYPE_METADATA -> {
                if (metadata != null && !metadata.equals(content)) {
                    return "the file belongs to another member";
                }
                metadata = content.compact();
            }
            case RecordBuffer.TYPE_ENTRY -> add(entry(content));
            case RecordBuffer.TYPE_STATE -> state = hardState(content);
            case RecordBuffer.TYPE_SNAPSHOT -> snapshots.add(new SnapshotRecord(snapshot(content), count));
            default -> {
                return "unknown record type " + type;
            }
        }
        return null;
    }

    private void add(Entry entry) {
        entries.add(entry);
        count++;
        entryBytes += entry.data().length();
        lastIndex = entry.index();
    }

    private static Entry entry(Bytes content) {
        Entry entry = MessageBytes.readEntry(new ProtoReader(content));
        return new Entry(entry.term(), entry.index(), entry.type(), entry.data().compact());
    }

    private static HardState hardState(Bytes content) {
        long[] fields = new long[4];
        ProtoReader reader = new ProtoReader(content);
        while (reader.next()) {
            if (reader.field() <= 3) {
                fields[reader.field()] = reader.varint();
            } else {
                reader.skip();
            }
        }
        return new HardState(fields[1], fields[2], fields[3]);
    }

    private static SnapshotMark snapshot(Bytes content) {
        long index = 0;
        long term = 0;
        ConfState confState = ConfState.EMPTY;
        ProtoReader reader = new ProtoReader(content);
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> index = reader.varint();
                case 2 -> term = reader.varint();
                case 3 -> confState = ConfState.decode(reader.bytes());
                default -> reader.skip();
            }
        }
        return new SnapshotMark(index, term, confState);
    }

    /**
     * Returns whether an invalid record can be part of a batch that a crash has interrupted. One of its sectors must
     * still be zero, and no later batch may follow, since that would mean that this one was acknowledged.
     */
    private static boolean isTorn(byte[] data, int frame, int end, boolean beyondEnd) {
        boolean zeroSector = beyondEnd;
        for (int sector = frame - frame % SECTOR; sector < end && !zeroSector; sector += SECTOR) {
            zeroSector = isZero(data, Math.max(sector, frame), Math.min(Math.min(sector + SECTOR, end), data.length));
        }
        return zeroSector && !laterBatchFollows(data, frame);
    }

    /**
     * Compares the range with itself, shifted by one byte. The JDK compares many bytes at a time, and a new file
     * consists mostly of zeroes.
     */
    private static boolean isZero(byte[] data, int from, int to) {
        return from >= to || (data[from] == 0 && Arrays.equals(data, from, to - 1, data, from + 1, to));
    }

    private static boolean laterBatchFollows(byte[] data, int frame) {
        byte[] mark = RecordBuffer.MARK;
        for (int at = frame; at + mark.length + 8 <= data.length; at++) {
            if (data[at] == mark[0] && matches(data, at, mark)) {
                long batch = littleEndian(data, at + mark.length);
                if (batch > frame && batch < at && batch % LogFiles.ALIGNMENT == 0) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean matches(byte[] data, int at, byte[] mark) {
        for (int i = 1; i < mark.length; i++) {
            if (data[at + i] != mark[i]) {
                return false;
            }
        }
        return true;
    }

    /** End of the valid part of the last file read. */
    int validEnd() {
        return validEnd;
    }

    /** End of the bytes that are not zero; after {@link #validEnd} only if a torn batch follows. */
    long dataEnd() {
        return dataEnd;
    }

    /** CRC at the beginning of the file, which covers all files before it. */
    int firstCrc() {
        return firstCrc;
    }

    /** CRC at the end of the file. */
    int crc() {
        return crc.value();
    }

    @Nullable
    Bytes metadata() {
        return metadata;
    }

    /** The last hard state in the file. */
    @Nullable
    HardState state() {
        return state;
    }

    /** The snapshot records of the file, in their order. */
    List<SnapshotMark> snapshots() {
        return snapshots.stream().map(SnapshotRecord::mark).toList();
    }

    /** Index of the last entry written; 0 if there is none. */
    long lastIndex() {
        return lastIndex;
    }

    long entryBytes() {
        return entryBytes;
    }

    /** Releases the memory of the entries. They are available again after another read of the file. */
    void dropEntries() {
        entries.clear();
        entryBytes = 0;
    }

    boolean holdsEntries() {
        return entries.size() == count;
    }

    /** Returns whether the last valid record is the padding of a batch, which etcd does not write. */
    boolean endsWithPadding() {
        return endsWithPadding;
    }

    List<Entry> entries() {
        return entries;
    }

    /** Replays entries and snapshot records in their order. */
    void replay(String name, WalEntries log) {
        int next = 0;
        for (SnapshotRecord snapshot : snapshots) {
            for (; next < snapshot.entriesBefore(); next++) {
                log.add(entries.get(next), name);
            }
            log.addSnapshot(snapshot.mark());
        }
        for (; next < entries.size(); next++) {
            log.add(entries.get(next), name);
        }
    }
}
