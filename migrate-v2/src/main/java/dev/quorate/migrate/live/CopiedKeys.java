/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.migrate.live.LiveTarget.Put;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Writes to the target, and tracks the keys that the copy has there. Holds no values. Not thread-safe. */
final class CopiedKeys {
    private final LiveTarget target;
    private final NavigableMap<Bytes, Content> contents = new TreeMap<>();
    private boolean hasValues = true;
    private long stored;
    private long deleted;

    /**
     * State of a key.
     *
     * @param hash the first 64 bits of the SHA-256 of the value
     * @param expires whether the key has a lease
     */
    record Content(long hash, boolean expires) {
        static Content of(Bytes value, boolean expires) {
            try {
                MessageDigest digest = MessageDigest.getInstance("SHA-256");
                digest.update(value.sharedArray(), value.sharedOffset(), value.length());
                return new Content(ByteBuffer.wrap(digest.digest()).getLong(), expires);
            } catch (NoSuchAlgorithmException e) {
                throw new IllegalStateException("each JVM has SHA-256", e);
            }
        }
    }

    CopiedKeys(LiveTarget target) {
        this.target = target;
    }

    /** Reads the keys of the target. */
    void load() {
        contents.clear();
        target.forEachEntry(entry -> {
            Bytes value = entry.value();
            hasValues &= value != null;
            contents.put(entry.key().compact(), Content.of(value == null ? Bytes.EMPTY : value, entry.expires()));
        });
    }

    /** Returns whether the target has shown its values. If not, the hashes mean nothing. */
    boolean hasValues() {
        return hasValues;
    }

    NavigableSet<Bytes> keys() {
        return contents.navigableKeySet();
    }

    @Nullable
    Content get(Bytes key) {
        return contents.get(key);
    }

    /** Returns the keys of a file, or of the content of a directory. */
    List<Bytes> tree(Bytes path) {
        List<Bytes> keys = new ArrayList<>(below(keys(), path));
        if (contents.containsKey(path)) {
            keys.add(path);
        }
        return keys;
    }

    /** Returns a view of the paths below a directory. */
    static NavigableSet<Bytes> below(NavigableSet<Bytes> paths, Bytes directory) {
        KeyRange range = KeyRange.prefix(directory.concat(Bytes.utf8("/")));
        return paths.subSet(range.key(), true, range.end(), false);
    }

    void put(List<Put> puts, long position) {
        target.put(puts, position);
        List<Put> files = puts.stream().filter(put -> !put.isDirectory()).toList();
        files.forEach(put -> contents.put(put.key(), Content.of(put.value(), put.ttlSeconds() > 0)));
        stored += files.size();
    }

    /** Deletes keys in transactions of bounded size. Only the last one stores the later position. */
    void delete(List<Bytes> keys, long before, long after) {
        List<KeyRange> batch = new ArrayList<>();
        long bytes = 0;
        for (Bytes key : keys) {
            long size = Comparison.size(new Put(key, Bytes.EMPTY, 0));
            if (Comparison.isFull(batch.size(), bytes + size)) {
                target.delete(List.copyOf(batch), before);
                batch.clear();
                bytes = 0;
            }
            batch.add(KeyRange.single(key));
            bytes += size;
        }
        if (!batch.isEmpty()) {
            target.delete(batch, after);
        }
        keys.forEach(contents::remove);
        deleted += keys.size();
    }

    long stored() {
        return stored;
    }

    long deleted() {
        return deleted;
    }
}
