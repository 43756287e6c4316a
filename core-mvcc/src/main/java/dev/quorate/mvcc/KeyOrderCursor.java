/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.mvcc.index.VersionIndex.Version;
import java.util.function.Predicate;

/**
 * Finds the records of a range in key order, with memory that does not depend on their number.
 *
 * <p>If the revision of the range is compacted meanwhile, the cursor reads the compact revision and skips newer
 * records. It then finds the same records, or fewer. In the latter case the response never reaches its length, and
 * fails.
 */
final class KeyOrderCursor implements RecordPieces.Cursor {
    private final RangeRequest request;
    private final long revision;
    private KeyRange remaining;
    private boolean ended;
    private boolean started; // whether the remaining range begins with a key of the response

    /** Creates a cursor. The range must end with the last key of the response. */
    KeyOrderCursor(RangeRequest request, KeyRange range, long revision) {
        this.request = request;
        this.remaining = range;
        this.revision = revision;
    }

    @Override
    public void read(PublishedView view, RecordReader records, Predicate<Bytes> receiver) {
        if (ended) {
            return;
        }
        long at = Math.max(revision, view.compactRevision());
        Version next = new Version();
        if (started && !(view.index().find(remaining.key(), at, next) && next.main() <= revision)) {
            throw EtcdError.COMPACTED.exception(); // a part of this record may have been sent
        }
        ended = true;
        view.index().scan(remaining, at, (key, offset, length, version) -> {
            if (version.main() > revision || !RangeReader.passes(request, version)) {
                return true;
            }
            if (receiver.test(record(records, Bytes.wrap(key, offset, length), version))) {
                return true;
            }
            started = true;
            ended = false;
            remaining = new KeyRange(Bytes.copyOf(key, offset, length), remaining.end());
            return false;
        });
    }

    private Bytes record(RecordReader records, Bytes key, Version version) {
        return request.keysOnly()
                ? RangeReader.withoutValue(key, version).encode()
                : records.borrow(version.main(), version.sub());
    }
}
