/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup;

import dev.quorate.api.memory.JvmMemory;
import dev.quorate.server.feature.backup.segment.Segment;
import dev.quorate.server.feature.backup.segment.SegmentName;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Reads consecutive segments, several at a time. Confined to the restoring thread. */
final class SegmentReader {
    /** A segment has about 4 MiB at most, so the segments that are read ahead take an eighth of a small heap. */
    private static final int AHEAD = Math.clamp(JvmMemory.heapBytes() / (32 << 20), 1, 8);

    private final BackupCatalog catalog;
    private final Iterator<SegmentName> names;
    private final Deque<Download> downloads = new ArrayDeque<>();

    private record Download(SegmentName name, FutureTask<Segment> task) {}

    SegmentReader(BackupCatalog catalog, List<SegmentName> names) {
        this.catalog = catalog;
        this.names = names.iterator();
    }

    Segment next() throws IOException {
        while (downloads.size() < AHEAD && names.hasNext()) {
            SegmentName name = names.next();
            downloads.add(new Download(name, new FutureTask<>(() -> catalog.readOnce(name))));
            catalog.context.downloads().execute(downloads.getLast().task);
        }
        Download first = downloads.remove();
        try {
            return first.task.get();
        } catch (ExecutionException e) {
            return catalog.read(first.name); // retries with patience, or throws the failure on this thread
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }
}
