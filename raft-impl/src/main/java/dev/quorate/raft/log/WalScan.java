/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Reads a log from its newest file back to the last snapshot. Older files are ignored: they are waiting for their
 * deletion, and some may be missing after a crash.
 *
 * <p>A file may be larger than the memory. The first pass therefore only verifies the files and finds the snapshot. The
 * second one replays them, and keeps the entries that are needed.
 *
 * <p>Each file begins with the CRC of all files before it, so it can be verified alone. The CRCs of adjacent files are
 * compared when the older one was read.
 */
final class WalScan {
    private final LogFiles files;
    private final List<WalSegment> segments;
    private final Deque<WalReader> readers = new ArrayDeque<>(); // oldest first
    private SnapshotMark snapshot = SnapshotMark.NONE;
    private final long keptBytes;
    private final Predicate<SnapshotMark> usable;

    private WalScan(LogFiles files, List<WalSegment> segments, long keptBytes, Predicate<SnapshotMark> usable) {
        this.files = files;
        this.segments = segments;
        this.keptBytes = keptBytes;
        this.usable = usable;
    }

    /**
     * Reads a log.
     *
     * @param applied applied index of storage, 0 for none
     * @param keptBytes size limit of the applied entries to return
     * @param usable whether the reader can start at a snapshot
     * @return its content; empty if there is no log
     * @throws WalDamagedException if it is corrupt
     * @throws IOException if it cannot be read
     */
    static Optional<WalContent> read(LogFiles files, long applied, long keptBytes, Predicate<SnapshotMark> usable)
            throws IOException {
        List<WalSegment> segments = WalSegment.parseNames(files.list());
        return segments.isEmpty()
                ? Optional.empty()
                : Optional.of(new WalScan(files, segments, keptBytes, usable).read(applied));
    }

    private WalContent read(long applied) throws IOException {
        int first = segments.size() - 1;
        readFile(first);
        readers.getLast().prewritten().check(files, segments.get(first), readers.getLast());
        while (!reachesSnapshot(first) && first > 0) {
            if (segments.get(first - 1).number() + 1 != segments.get(first).number()) {
                throw new WalDamagedException(segments.get(first).name(), 0, "the previous file is missing");
            }
            first--;
            readFile(first);
        }
        String name = segments.get(first).name();
        Bytes metadata = readers.getFirst().metadata();
        if (metadata == null) {
            throw new WalDamagedException(name, 0, "the file has no member id");
        }
        WalEntries entries = new WalEntries(snapshot, applied, keptBytes);
        HardState state = HardState.EMPTY;
        WalReader newest = readers.getLast();
        while (!readers.isEmpty()) {
            WalReader reader = readers.removeFirst();
            reader.replay(files, entries);
            HardState later = reader.state();
            state = later == null ? state : later;
        }
        if (entries.firstAfterSnapshot() > snapshot.index() + 1) {
            throw new WalDamagedException(
                    name,
                    0,
                    "entries begin at " + entries.firstAfterSnapshot() + ", but the last snapshot is at "
                            + snapshot.index());
        }
        long[] ids = ids(metadata, name);
        boolean full = newest.prewritten().isFull(files, segments.getLast(), newest);
        WalEnd end = new WalEnd(segments, metadata, newest, full);
        return new WalContent(ids[1], ids[2], snapshot, entries.afterSnapshot(), state, end);
    }

    private void readFile(int which) throws IOException {
        String name = segments.get(which).name();
        WalReader reader = WalReader.read(files, name, which == segments.size() - 1, entry -> {});
        WalReader later = readers.peekFirst();
        if (later != null) {
            String laterName = segments.get(which + 1).name();
            if (later.firstCrc() != reader.crc() && later.firstCrc() != 0 && reader.crc() != 0) {
                throw new WalDamagedException(
                        laterName,
                        0,
                        String.format(
                                Locale.ROOT,
                                "CRC mismatch: the previous file ends with %08x, this one begins with %08x",
                                reader.crc(),
                                later.firstCrc()));
            }
            Bytes metadata = reader.metadata();
            if (metadata == null) {
                throw new WalDamagedException(name, 0, "the file is empty or was cut short");
            }
            if (!metadata.equals(later.metadata())) {
                throw new WalDamagedException(laterName, 0, "the file belongs to another member");
            }
        }
        readers.addFirst(reader);
        if (snapshot.index() == 0) {
            snapshot = lastCommitted(reader.snapshots());
        }
    }

    /** Returns the last usable snapshot that was committed when it was recorded. */
    private SnapshotMark lastCommitted(List<SnapshotMark> marks) {
        SnapshotMark best = SnapshotMark.NONE;
        long known = knownIndex();
        for (SnapshotMark mark : marks) {
            if (mark.index() >= best.index() && mark.index() <= known && usable.test(mark)) {
                best = mark;
            }
        }
        return best;
    }

    /**
     * Returns the commit index or the last index, whichever is higher. Older versions of Quorate did not advance the
     * commit index for a snapshot.
     */
    private long knownIndex() {
        HardState state = readers.getLast().state();
        long commit = state == null ? 0 : state.commit();
        for (var newest = readers.descendingIterator(); newest.hasNext(); ) {
            long last = newest.next().lastIndex();
            if (last != 0) {
                return Math.max(commit, last);
            }
        }
        return commit;
    }

    private boolean reachesSnapshot(int first) {
        return snapshot.index() > 0 && segments.get(first).firstIndex() <= snapshot.index();
    }

    private static long[] ids(Bytes metadata, String name) {
        long[] ids = new long[3];
        try {
            ProtoReader reader = new ProtoReader(metadata);
            while (reader.next()) {
                if (reader.field() <= 2) {
                    ids[reader.field()] = reader.varint();
                } else {
                    reader.skip();
                }
            }
        } catch (MalformedProtoException e) {
            throw new WalDamagedException(name, 0, "invalid metadata: " + e.getMessage());
        }
        return ids;
    }
}
