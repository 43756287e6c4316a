/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.raft.spi.Entry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apiguardian.api.API;

/** Searches the files of a log, one at a time. Modifies no file. A directory that does not exist is an empty log. */
@API(status = API.Status.INTERNAL)
public final class WalSurvey {
    private final Path folder;
    private final LogFiles files;
    private final List<WalSegment> segments;

    /** Lists the files of the log in a directory. */
    public WalSurvey(Path folder) {
        this.folder = folder;
        this.files = new DiskFiles(folder, true);
        try {
            this.segments = WalSegment.parseNames(files.list());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the log in " + folder, e);
        }
    }

    /** Returns whether there is no log. */
    public boolean isEmpty() {
        return segments.isEmpty();
    }

    /** Returns whether Quorate, and not etcd, has written the last record. */
    public boolean endsWithOwnRecord() {
        return !isEmpty() && read(segments.size() - 1, entry -> {}).endsWithPadding();
    }

    /**
     * Returns the index of the entry that was written last among the matching ones; 0 if none matches. Entries that
     * were replaced later count, too. The data of an entry is valid only while it is tested.
     *
     * @param afterIndex entries up to this index are ignored
     */
    public long findLast(long afterIndex, Predicate<Entry> wanted) {
        long[] found = {0};
        for (int i = segments.size() - 1; i >= 0 && found[0] == 0; i--) {
            read(i, entry -> found[0] = entry.index() > afterIndex && wanted.test(entry) ? entry.index() : found[0]);
            if (segments.get(i).firstIndex() <= afterIndex) {
                break;
            }
        }
        return found[0];
    }

    /**
     * Passes on the entries in the order of writing, also those that were replaced later. The data of an entry is valid
     * only during the call.
     *
     * @param afterIndex files whose entries end at or before this index are skipped
     */
    public void forEach(long afterIndex, Consumer<Entry> action) {
        for (int i = 0; i < segments.size(); i++) {
            if (i + 1 == segments.size() || segments.get(i + 1).firstIndex() > afterIndex) {
                read(i, action);
            }
        }
    }

    private WalReader read(int which, Consumer<Entry> onEntry) {
        try {
            return WalReader.read(files, segments.get(which).name(), which == segments.size() - 1, onEntry);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the log in " + folder, e);
        }
    }
}
