/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.log.WalIndex.Place;
import dev.quorate.raft.log.WalIndex.Run;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.LogReader;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Reads committed entries from the files of an open {@link Wal}.
 *
 * <p>The files also contain entries that were replaced. A {@link WalIndex} tells them apart. One index follows the
 * writes of this process. A second one covers the files from before the start, and is built only when a reader needs
 * them. Thread-safe; the writer never waits for a reader's disk access.
 */
final class WalHistory implements LogReader {
    private final LogFiles files;
    private final long segmentBytes;
    private final WalIndex written = new WalIndex();
    private final List<WalSegment> earlierFiles;
    private final long earlierEnd; // length of the valid part of the last earlier file, at the start
    private final Object scanning = new Object();
    private volatile WalIndex earlier = new WalIndex();
    private int scannedFiles; // the last so many earlier files are in that index; guarded by scanning
    private volatile long earlierLast; // later entries from before the start have been replaced
    private volatile long durableIndex;
    private volatile List<WalSegment> segments = List.of();

    /** @param earlierLast the last index in the log at the start; -1 for a new log */
    WalHistory(LogFiles files, long segmentBytes, List<WalSegment> earlierFiles, long earlierEnd, long earlierLast) {
        this.files = files;
        this.segmentBytes = segmentBytes;
        this.earlierFiles = earlierFiles;
        this.earlierEnd = earlierEnd;
        this.earlierLast = earlierLast;
        this.durableIndex = earlierLast;
    }

    // ---------------------------------------------------------------- called by the writer

    void add(Entry entry, WalSegment file, long offset, int crc) {
        if (entry.index() <= earlierLast) {
            earlierLast = entry.index() - 1;
        }
        written.add(entry, file, offset, crc);
    }

    /** Called when a snapshot replaces all entries. */
    void restartAfter(SnapshotMark mark) {
        earlierLast = -1;
        durableIndex = mark.index();
        written.restartAfter(mark.index(), mark.term());
    }

    void setDurable(long lastIndex) {
        durableIndex = lastIndex;
    }

    void setFiles(Collection<WalSegment> present) {
        segments = List.copyOf(present);
    }

    void deleted(WalSegment file) {
        written.dropUpTo(file);
        earlier.dropUpTo(file);
    }

    // ---------------------------------------------------------------- called by readers

    private WalIndex indexOf(long index) {
        return index <= earlierLast ? earlier : written;
    }

    @Override
    public long durableIndex() {
        return durableIndex;
    }

    @Override
    public long term(long index) {
        return indexOf(index).term(index);
    }

    @Override
    public long bytesFrom(long index) {
        List<WalSegment> present = segments;
        int first = lastFileUpTo(present, index);
        return first < 0 ? Long.MAX_VALUE : (present.size() - first) * segmentBytes;
    }

    /** Returns the position of the last file that was begun before an entry was written; -1 if there is none. */
    private static int lastFileUpTo(List<WalSegment> all, long index) {
        int found = all.size() - 1;
        while (found >= 0 && all.get(found).firstIndex() > index) {
            found--;
        }
        return found;
    }

    @Override
    public Optional<Slice> read(long first, long committed, long bytesMax) {
        try {
            if (first - 1 <= earlierLast) {
                scanEarlierFiles(first - 1);
            }
            long previousTerm = term(first - 1);
            Batch batch = new Batch(first, bytesMax);
            while (previousTerm >= 0 && batch.next <= committed && !batch.full) {
                long last = batch.next <= earlierLast ? Math.min(committed, earlierLast) : committed;
                Place place = indexOf(batch.next).find(batch.next);
                if (place == null) {
                    break;
                }
                Run run = place.run();
                long end = Math.min(last, place.last());
                WalReader.readFrom(
                        files,
                        run.file().name(),
                        run.offset(),
                        run.crc(),
                        entry -> batch.add(entry) && batch.next <= end);
            }
            return batch.entries.isEmpty() ? Optional.empty() : Optional.of(new Slice(previousTerm, batch.entries));
        } catch (NoSuchFileException e) {
            return Optional.empty(); // it was released just now
        } catch (IOException | WalDamagedException e) {
            throw new UncheckedIOException(
                    "cannot read entry " + first + " from the log",
                    e instanceof IOException io ? io : new IOException(e));
        }
    }

    /** Collects consecutive entries within a size limit, but at least one. */
    private static final class Batch {
        private static final int HEADER_BYTES = 32; // at least what an entry's other fields take in a message

        private final List<Entry> entries = new ArrayList<>();
        private long next;
        private long bytesLeft;
        private boolean full;

        Batch(long first, long bytesMax) {
            next = first;
            bytesLeft = bytesMax;
        }

        /** Skips an entry before the first one. Returns false if the entry has no room. */
        boolean add(Entry entry) {
            if (entry.index() == next) {
                bytesLeft -= (long) entry.data().length() + HEADER_BYTES;
                full = bytesLeft < 0 && !entries.isEmpty();
                if (!full) {
                    entries.add(new Entry(
                            entry.term(),
                            next++,
                            entry.type(),
                            Bytes.wrap(entry.data().toArray())));
                }
            }
            return !full;
        }
    }

    /**
     * Indexes the files from before the start, from the one with an entry on. Any later file may replace that entry.
     */
    private void scanEarlierFiles(long index) throws IOException {
        synchronized (scanning) {
            int first = lastFileUpTo(earlierFiles, index);
            if (first < 0 || earlierFiles.size() - first <= scannedFiles) {
                return;
            }
            WalIndex found = new WalIndex();
            for (int i = first; i < earlierFiles.size(); i++) {
                WalSegment file = earlierFiles.get(i);
                if (i > first && earlierFiles.get(i - 1).number() + 1 != file.number()) {
                    found.clear(); // the missing file may have replaced those entries
                }
                WalReader.locate(
                        files,
                        file.name(),
                        i + 1 == earlierFiles.size() ? earlierEnd : files.size(file.name()),
                        (entry, offset, crc) -> found.add(entry, file, offset, crc),
                        found::replaySnapshot);
            }
            earlier = found;
            scannedFiles = earlierFiles.size() - first;
        }
    }
}
