/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.storage.ChecksumException;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.MessageBytes;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Predicate;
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

    /** The fields before the data of a record end within this number of bytes. */
    private static final int HEADER_BYTES = 32;

    /** A larger number is a member id, and not a term. */
    private static final int TERM_BITS = 40;

    private static final long MARK =
            ByteBuffer.wrap(RecordBuffer.MARK).order(ByteOrder.LITTLE_ENDIAN).getLong();

    private final String name;
    private final Visitor onEntry;
    private final Consumer<SnapshotMark> onSnapshot;
    private final List<SnapshotMark> snapshots = new ArrayList<>();
    private long lastIndex;
    private @Nullable HardState state;
    private @Nullable Bytes metadata;
    private final PrewrittenSize prewritten = new PrewrittenSize();
    private Crc32c crc = new Crc32c(0);
    private int firstCrc;
    private boolean hasCrc;
    private long validEnd;
    private long dataEnd;
    private boolean endsWithPadding;
    private boolean crcMatched; // of the record that was read last

    private int crcBefore; // the record that was read last
    private boolean stopped;

    /** Receives an entry, the offset of its record, and the CRC of the log before that record. */
    interface Visitor {
        void visit(Entry entry, long offset, int crc);
    }

    private WalReader(String name, Visitor onEntry, Consumer<SnapshotMark> onSnapshot) {
        this.name = name;
        this.onEntry = onEntry;
        this.onSnapshot = onSnapshot;
    }

    /**
     * Reads a file, and keeps none of its entries.
     *
     * @param last whether it is the last file, which may end with a torn batch
     * @param onEntry receives each entry; its data is valid only during the call
     * @throws WalDamagedException if it is corrupt
     */
    static WalReader read(LogFiles files, String name, boolean last, Consumer<Entry> onEntry) throws IOException {
        WalReader reader = new WalReader(name, (entry, offset, crc) -> onEntry.accept(entry), mark -> {});
        reader.readRecords(new FileWindow(files, name, files.size(name)), last);
        return reader;
    }

    /** Reads the valid part again, and replays entries and snapshot records in their order. */
    void replay(LogFiles files, WalEntries log) throws IOException {
        new WalReader(name, (entry, offset, before) -> log.add(entry, name), log::addSnapshot)
                .readRecords(new FileWindow(files, name, validEnd), false);
    }

    /** Reads the first bytes of a file, which are known to be whole records. */
    static void locate(LogFiles files, String name, long size, Visitor onEntry, Consumer<SnapshotMark> onSnapshot)
            throws IOException {
        new WalReader(name, onEntry, onSnapshot).readRecords(new FileWindow(files, name, size), false);
    }

    /**
     * Reads entries from a record on, while the file may grow.
     *
     * @param more returns whether another entry is wanted. It must return false before the durable entries end
     */
    static void readFrom(LogFiles files, String name, long offset, int crc, Predicate<Entry> more) throws IOException {
        WalReader[] reader = new WalReader[1];
        reader[0] = new WalReader(name, (entry, at, before) -> reader[0].stopped = !more.test(entry), mark -> {});
        reader[0].validEnd = offset;
        reader[0].crc = new Crc32c(crc);
        reader[0].hasCrc = true;
        reader[0].readRecords(new FileWindow(files, name, files.size(name)), false);
        if (!reader[0].stopped) {
            throw new WalDamagedException(name, reader[0].validEnd, "the file ends before its entries");
        }
    }

    private void readRecords(FileWindow file, boolean last) throws IOException {
        String error = "zeroes instead of a record";
        boolean garbled = true; // false if bytes are missing, or if the record is intact and not understood
        long claimedEnd = 0; // of the invalid record; 0 if its frame is zero
        boolean padded = false; // etcd 2 wrote no padding, and later versions may have continued its file
        boolean maybeTorn = true;
        while (validEnd + 8 <= file.size() && file.littleEndian(validEnd) != 0) {
            long head = file.littleEndian(validEnd);
            long length = head & 0x00FF_FFFF_FFFF_FFFFL;
            long start = validEnd + 8;
            long end = start + length + (head < 0 ? (head >>> 56) & 7 : 0);
            String problem;
            crcMatched = false;
            padded |= head < 0;
            boolean misaligned = padded && (end - start) % 8 != 0;
            if ((length > FileWindow.BYTES || end > file.size()) && !isLength(file, start, length)) {
                problem = "a record has the invalid length " + length;
                end = start + HEADER_BYTES;
            } else if (end > file.size()) {
                problem = "a record of " + length + " bytes exceeds the file";
            } else if (misaligned) {
                problem = "a record of " + length + " bytes has the wrong padding";
            } else {
                problem = readRecord(file.bytes(start, (int) length));
            }
            if (problem != null) {
                error = problem;
                boolean plausible = isLength(file, start, length) || file.isZero(start + HEADER_BYTES, file.size());
                claimedEnd = plausible ? end : Math.min(end, start + HEADER_BYTES);
                garbled = end <= file.size() && !crcMatched;
                maybeTorn = !crcMatched && !misaligned; // a crash tears no frame, which lies within one sector
                break;
            }
            validEnd = end;
            if (stopped) {
                return;
            }
        }
        dataEnd = file.dataEnd(validEnd);
        if (dataEnd > validEnd
                && (!last || !maybeTorn || !isInterrupted(file, claimedEnd) || laterBatchFollows(file))) {
            boolean knownFormat = validEnd > 0 || laterBatchFollows(file);
            boolean proven = garbled && knownFormat && validEnd + 8 <= file.size();
            throw new WalDamagedException(name, validEnd, error, proven ? new ChecksumException(error, null) : null);
        }
    }

    /**
     * Returns whether a record confirms the length in its frame, so that a damaged length allocates no memory. It
     * begins with six varints: three tags, each followed by the type, the CRC or the length of the data.
     */
    private static boolean isLength(FileWindow file, long start, long length) throws IOException {
        if (start + HEADER_BYTES > file.size()) {
            return start + length > file.size();
        }
        Bytes header = file.bytes(start, HEADER_BYTES);
        long value = 0;
        for (int at = 0, varints = 0, shift = 0; at < HEADER_BYTES; at++) {
            value = (shift == 0 ? 0 : value) | (header.at(at) & 0x7FL) << shift;
            shift = (header.at(at) & 0x80) == 0 ? 0 : shift + 7;
            if (shift == 0 && ++varints == 6) {
                return at + 1 + value == length && length < Integer.MAX_VALUE;
            }
        }
        return false;
    }

    /** Reads a record. Returns a description of the error, or null if it is valid. */
    private @Nullable String readRecord(Bytes record) {
        try {
            long type = 0;
            int sum = 0;
            Bytes content = Bytes.EMPTY;
            ProtoReader reader = new ProtoReader(record);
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
                if (endsWithPadding) {
                    prewritten.padding(content);
                }
                return checkCrc(sum);
            }
            Crc32c next = new Crc32c(crc.value());
            next.update(content.sharedArray(), content.sharedOffset(), content.length());
            if (next.value() != sum) {
                return String.format(
                        Locale.ROOT, "CRC mismatch: the record has %08x, its data %08x", sum, next.value());
            }
            crcBefore = crc.value();
            crc = next;
            crcMatched = true;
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

    /**
     * The CRC does not cover the type, and one bit turns an entry (type, term, index, data) into a hard state (term,
     * vote, commit index), or the reverse. Only their values tell them apart.
     */
    private @Nullable String readContent(int type, Bytes content) {
        switch (type) {
            case RecordBuffer.TYPE_METADATA -> {
                if (metadata != null && !metadata.equals(content)) {
                    return "the file belongs to another member";
                }
                metadata = Bytes.wrap(content.toArray());
            }
            case RecordBuffer.TYPE_ENTRY -> {
                Entry entry = MessageBytes.readEntry(new ProtoReader(content));
                boolean termIsVote = entry.term() == 0 || entry.term() >>> TERM_BITS != 0;
                if (entry.type() != EntryType.NORMAL && entry.data().isEmpty() && termIsVote) {
                    return "a hard state has the type of an entry";
                }
                lastIndex = entry.index();
                onEntry.visit(entry, validEnd, crcBefore);
            }
            case RecordBuffer.TYPE_STATE -> {
                HardState next = hardState(content);
                if (next.term() == 0 && next.vote() != 0) {
                    return "an entry has the type of a hard state";
                }
                state = next;
            }
            case RecordBuffer.TYPE_SNAPSHOT -> {
                SnapshotMark mark = snapshot(content);
                snapshots.add(mark);
                onSnapshot.accept(mark);
            }
            default -> {
                return "unknown record type " + type;
            }
        }
        return null;
    }

    private static HardState hardState(Bytes content) {
        long[] fields = new long[4];
        ProtoReader reader = new ProtoReader(content);
        while (reader.next()) {
            if (reader.field() <= 3) {
                fields[reader.field()] = reader.varint();
            } else {
                throw new MalformedProtoException("an entry has the type of a hard state");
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
     * Returns whether a crash during a write explains the invalid record: it exceeds the file, or one of its sectors is
     * still zero. The frame alone does not decide how far it reaches, since a damaged length may extend to any zeroes.
     */
    private boolean isInterrupted(FileWindow file, long claimedEnd) throws IOException {
        long end = claimedEnd == 0 ? validEnd + 16 : claimedEnd;
        if (end > file.size()) {
            return true;
        }
        for (long sector = validEnd - validEnd % SECTOR; sector < end; sector += SECTOR) {
            if (file.isZero(Math.max(sector, validEnd), Math.min(sector + SECTOR, end))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether another batch follows the invalid one, which was therefore acknowledged. */
    private boolean laterBatchFollows(FileWindow file) throws IOException {
        for (long at = validEnd; at < dataEnd && at + 16 <= file.size(); at++) {
            if (file.littleEndian(at) == MARK) {
                long batch = file.littleEndian(at + 8);
                if (batch > validEnd && batch < at && batch % LogFiles.ALIGNMENT == 0) {
                    return true;
                }
            }
        }
        return false;
    }

    /** End of the valid part of the file. */
    long validEnd() {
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

    PrewrittenSize prewritten() {
        return prewritten;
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
        return snapshots;
    }

    /** Index of the last entry written; 0 if there is none. */
    long lastIndex() {
        return lastIndex;
    }

    /** Returns whether the last valid record is the padding of a batch, which etcd does not write. */
    boolean endsWithPadding() {
        return endsWithPadding;
    }
}
