/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.storage.StorageReader;
import dev.quorate.mvcc.index.VersionIndex;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import org.apiguardian.api.API;

/**
 * The revisions above the compact revision that {@linkplain MvccWriter#jump jumps} have skipped. Immutable.
 *
 * <p>The rows imply the gaps: each one lies between an empty record and the record before it, or the compact revision
 * if that is later. So they do not depend on how many compacted records are removed already.
 */
@API(status = API.Status.INTERNAL)
public final class Gaps {
    public static final Gaps NONE = new Gaps(new long[0]);

    private final long[] bounds; // of each gap, the revision before it and the one after it; ascending

    private Gaps(long[] bounds) {
        this.bounds = bounds;
    }

    /** Finds the gaps of a store. Its index has the empty records as versions of the empty key. */
    static Gaps load(StorageReader storage, VersionIndex.View index, long compactRevision, long revision) {
        Deque<Long> bounds = new ArrayDeque<>();
        VersionIndex.Version jump = new VersionIndex.Version();
        long first = Math.max(1, compactRevision);
        for (long at = revision; index.find(Bytes.EMPTY, at, jump) && jump.main() > first; ) {
            try (StorageReader.Cursor before =
                    storage.scan(Buckets.KEY, RevisionKeys.of(first, 0), RevisionKeys.of(jump.main(), 0), true)) {
                at = before.next() ? RevisionKeys.main(before.key()) : first;
            }
            bounds.push(jump.main());
            bounds.push(at);
        }
        return new Gaps(bounds.stream().mapToLong(Long::longValue).toArray());
    }

    /** Returns these gaps and a later one, which lies strictly between two revisions. */
    public Gaps with(long last, long target) {
        long[] more = Arrays.copyOf(bounds, bounds.length + 2);
        more[bounds.length] = last;
        more[bounds.length + 1] = target;
        return new Gaps(more);
    }

    /** Returns what a compaction leaves of these gaps. */
    Gaps above(long revision) {
        int from = 0;
        while (from < bounds.length && bounds[from + 1] <= revision) {
            from += 2;
        }
        return new Gaps(Arrays.stream(bounds, from, bounds.length)
                .map(bound -> Math.max(bound, revision))
                .toArray());
    }

    /** Returns the target of the jump that has skipped a revision; 0 if none has. */
    public long endOf(long revision) {
        int next = -Arrays.binarySearch(bounds, revision) - 1;
        return next > 0 && next % 2 != 0 ? bounds[next] : 0;
    }

    /** Counts the revisions after one and up to another, without the skipped ones. */
    public long count(long after, long to) {
        long count = to - after;
        for (int i = 0; i < bounds.length; i += 2) {
            count -= Math.max(0, Math.min(to, bounds[i + 1] - 1) - Math.max(after, bounds[i]));
        }
        return count;
    }

    /** Goes back by a number of revisions that were not skipped. The result may be compacted, or not positive. */
    public long back(long from, long count) {
        long revision = from - count;
        for (int i = bounds.length - 2; i >= 0 && revision < bounds[i + 1]; i -= 2) {
            revision -= Math.max(0, Math.min(from, bounds[i + 1] - 1) - bounds[i]);
        }
        return revision;
    }
}
