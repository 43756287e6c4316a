/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.log;

import dev.quorate.raft.spi.Entry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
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
        return !isEmpty() && read(segments.size() - 1).endsWithPadding();
    }

    /**
     * Returns the index of the entry that was written last among the matching ones; 0 if none matches. Entries that
     * were replaced later count, too.
     *
     * @param afterIndex entries up to this index are ignored
     */
    public long findLast(long afterIndex, Predicate<Entry> wanted) {
        for (int i = segments.size() - 1; i >= 0; i--) {
            List<Entry> entries = read(i).entries();
            for (int at = entries.size() - 1; at >= 0; at--) {
                if (entries.get(at).index() > afterIndex && wanted.test(entries.get(at))) {
                    return entries.get(at).index();
                }
            }
            if (segments.get(i).firstIndex() <= afterIndex) {
                break;
            }
        }
        return 0;
    }

    private WalReader read(int which) {
        String name = segments.get(which).name();
        WalReader reader = new WalReader();
        try {
            reader.read(name, files.read(name), which == segments.size() - 1);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the log in " + folder, e);
        }
        return reader;
    }
}
