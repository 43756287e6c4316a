/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.mvcc.index.MissingRecordException;
import dev.quorate.mvcc.index.VersionIndex;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.RevisionKeys;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Finds published keys in the index, and reads their sizes from storage. The size of a key includes its value.
 * Thread-safe. Methods throw {@link StoreReplacedException} while a snapshot is being installed.
 *
 * <p>Unlike a range request, it accepts a revision below the compact revision: the caller knows that the index is not
 * compacted yet.
 */
@API(status = API.Status.INTERNAL)
public record KeySizes(MvccStore store) {
    /** The record that a key had at a revision. */
    @API(status = API.Status.INTERNAL)
    public record Stored(Bytes key, long revision, long main, long sub) {}

    public long count(KeyRange range, long revision) {
        return store.readableView().index().count(range, revision);
    }

    public @Nullable Stored find(Bytes key, long revision) {
        VersionIndex.Version found = new VersionIndex.Version();
        return store.readableView().index().find(key, revision, found)
                ? new Stored(key, revision, found.main(), found.sub())
                : null;
    }

    /** Returns the first keys of a range; the limit must be positive. */
    public List<Stored> list(KeyRange range, long revision, int limit) {
        List<Stored> found = new ArrayList<>();
        store.readableView().index().scan(range, revision, (key, offset, length, version) -> {
            found.add(new Stored(Bytes.copyOf(key, offset, length), revision, version.main(), version.sub()));
            return found.size() < limit;
        });
        return found;
    }

    /** Reads the size of a key from storage. Returns 0 if a compaction has removed its record meanwhile. */
    public int read(Stored key) {
        PublishedView view = store.readableView();
        Bytes record = view.storage().get(Buckets.KEY, RevisionKeys.of(key.main(), key.sub()));
        if (record != null) {
            return sizeOf(record);
        }
        store.checkNotReplaced(view);
        if (store.compactRevision() <= key.revision()) {
            throw new IllegalStateException(
                    "record is missing from storage", new MissingRecordException(key.main(), key.sub()));
        }
        return 0;
    }

    /** Returns the size of the key in a message {@code mvccpb.KeyValue}. */
    public static int sizeOf(Bytes record) {
        KeyValue pair = KeyValue.decode(record);
        return pair.key().length() + pair.value().length();
    }
}
