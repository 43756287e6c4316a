/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.KeyText;
import dev.quorate.migrate.Differences;
import dev.quorate.migrate.Differences.Kind;
import dev.quorate.migrate.MigrationReport.Omitted;
import dev.quorate.migrate.MigrationReport.Reason;
import dev.quorate.migrate.TtlMode;
import dev.quorate.migrate.live.CopiedKeys.Content;
import dev.quorate.migrate.live.LiveTarget.Put;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Compares one listing of the source with the keys of the copy, while it arrives. Not thread-safe.
 *
 * <p>A file is <em>old</em> if it has not changed after the position of the copy.
 */
final class Comparison implements V2Cluster.Listing {
    private static final int BATCH_BYTES = 1 << 20; // a server accepts requests of 1.5 MiB
    private static final char REPLACEMENT = 0xFFFD;

    private final long index;
    private final long position;
    private final Bytes prefix;
    private final CopiedKeys copied;
    private final TtlMode ttl;
    private final boolean withLeases;
    private final Consumer<List<Put>> batches;

    private final Map<Bytes, Content> listed = new HashMap<>();
    private final NavigableSet<Bytes> expiringDirectories = new TreeSet<>();
    private final List<Omitted> omitted = new ArrayList<>();
    private final List<String> replaced = new ArrayList<>();
    private final List<Put> batch = new ArrayList<>();
    private long outside;
    private long withTtl;
    private long batchBytes;
    private long changed;
    private boolean hasOldMatch;
    private @Nullable Bytes oldDifferent;
    private @Nullable Bytes oldMissing;
    private @Nullable Bytes oldMissingWithoutTtl;

    /**
     * @param index index of the listing
     * @param position position of the copy
     * @param withLeases whether nodes with a TTL get their leases now
     * @param batches receives the files that the copy lacks or has in another state
     */
    Comparison(
            long index,
            long position,
            Bytes prefix,
            CopiedKeys copied,
            TtlMode ttl,
            boolean withLeases,
            Consumer<List<Put>> batches) {
        this.index = index;
        this.position = position;
        this.prefix = prefix;
        this.copied = copied;
        this.ttl = ttl;
        this.withLeases = withLeases;
        this.batches = batches;
    }

    @Override
    public void file(LiveNode file) {
        Bytes key = file.key();
        Bytes value = file.value();
        if (value == null || file.isHidden()) {
            return;
        }
        if (!key.startsWith(prefix)) {
            outside++;
            return;
        }
        if (ttl == TtlMode.DROP && file.ttlSeconds() > 0) {
            omitted.add(new Omitted(Reason.TTL, key.toUtf8()));
            return;
        }
        withTtl += file.ttlSeconds() > 0 ? 1 : 0;
        Content wanted = Content.of(value, withLeases && file.ttlSeconds() > 0);
        if (listed.put(key, wanted) != null) {
            throw new IllegalArgumentException("the source lists the key " + KeyText.of(key)
                    + " twice, because the v2 API replaces bytes that are not UTF-8: migrate its data directory");
        }
        if (key.toUtf8().indexOf(REPLACEMENT) >= 0 || value.toUtf8().indexOf(REPLACEMENT) >= 0) {
            replaced.add(key.toUtf8());
        }
        Content held = copied.get(key);
        boolean old = file.modifiedIndex() <= position;
        boolean equal = held != null && (copied.hasValues() ? held.hash() == wanted.hash() : old);
        if (equal && (old || position == 0)) { // at 0, the first listing was interrupted
            hasOldMatch = true;
        } else if (old && held == null) {
            oldMissing = key;
            oldMissingWithoutTtl = file.ttlSeconds() == 0 ? key : oldMissingWithoutTtl;
        } else if (old && !equal) {
            oldDifferent = key;
        }
        if (held == null || !equal || held.expires() || wanted.expires()) {
            add(new Put(key, value, wanted.expires() ? file.ttlSeconds() : 0, file.directory()));
        }
    }

    @Override
    public void directory(LiveNode directory, boolean empty) {
        if (directory.ttlSeconds() > 0) {
            expiringDirectories.add(directory.key());
        }
        Bytes path = directory.key().concat(Bytes.utf8("/"));
        boolean marked = ttl == TtlMode.LEASE && directory.ttlSeconds() > 0;
        if (marked && path.startsWith(prefix)) {
            if (withLeases) {
                add(new Put(path, Bytes.EMPTY, directory.ttlSeconds(), directory.directory()));
            }
        } else if (marked && prefix.startsWith(path)) {
            throw new IllegalArgumentException("the prefix selects only a part of the directory " + KeyText.of(path)
                    + ", which expires, so a renewal of its TTL would not reach the copied keys: copy it whole with"
                    + " --prefix " + KeyText.of(directory.directory())
                    + ", or make the keys permanent with --ttl=keep");
        } else if (empty && path.startsWith(prefix)) {
            omitted.add(new Omitted(Reason.EMPTY_DIRECTORY, directory.key().toUtf8()));
        }
    }

    /** Returns what a copy of this listing lacks or changes. */
    Differences differences(boolean keepsTtls, boolean losesAuth) {
        Differences differences = new Differences();
        omitted.forEach(differences::add);
        replaced.forEach(key -> differences.add(Kind.REPLACED, key));
        differences.add(Kind.OUTSIDE, outside);
        differences.add(Kind.PERMANENT, keepsTtls ? 0 : withTtl);
        differences.add(Kind.OPEN_COPY, losesAuth ? listed.size() : 0);
        differences.add(Kind.RENUMBERED, listed.size());
        return differences;
    }

    /** Returns the bytes of a put in a request. The key counts twice, since a target may also use it in a condition. */
    static long size(Put put) {
        return 2L * put.key().length() + put.value().length();
    }

    /** Returns whether a transaction with a number of keys has no room for another key, which leads to a size. */
    static boolean isFull(int keys, long bytes) {
        return keys == LiveCopy.BATCH || (keys > 0 && bytes > BATCH_BYTES);
    }

    private void add(Put put) {
        if (isFull(batch.size(), batchBytes + size(put))) {
            flush();
        }
        batch.add(put);
        batchBytes += size(put);
        changed++;
    }

    /** Passes on the last batch. */
    void flush() {
        if (!batch.isEmpty()) {
            batches.accept(List.copyOf(batch));
            batch.clear();
            batchBytes = 0;
        }
    }

    long index() {
        return index;
    }

    /** Returns the number of files in all batches. */
    long changed() {
        return changed;
    }

    /** Returns the keys of the copy that the listing lacks. */
    List<Bytes> surplus() {
        return copied.keys().stream().filter(key -> !listed.containsKey(key)).toList();
    }

    /** Returns the directories that expire, by their own TTL or with a directory above them. */
    NavigableSet<Bytes> expiringDirectories() {
        return expiringDirectories;
    }

    /** Returns whether the copy has an old file with its value. */
    boolean hasOldMatch() {
        return hasOldMatch;
    }

    /**
     * Returns an old file that has another value in the copy, or that the copy must have and lacks; null if none.
     *
     * @param copiedWith how the copy has treated TTLs; null if that is unknown
     */
    @Nullable
    Bytes oldDifference(@Nullable TtlMode copiedWith) {
        if (oldDifferent != null || copiedWith == null || copiedWith == TtlMode.DROP) {
            return oldDifferent;
        }
        return copiedWith == TtlMode.KEEP ? oldMissing : oldMissingWithoutTtl;
    }

    /** Reads the target and checks that it equals the listing. A key with a lease may have expired meanwhile. */
    void verify(LiveTarget target) {
        Map<Bytes, Content> rest = new HashMap<>(listed);
        target.forEachEntry(entry -> {
            Content wanted = rest.remove(entry.key());
            Bytes value = entry.value();
            if (wanted == null) {
                throw difference(entry.key(), "is not in the source");
            }
            if (value != null && !wanted.equals(Content.of(value, entry.expires()))) {
                throw difference(entry.key(), "has another value or lease in the new cluster");
            }
        });
        rest.forEach((key, wanted) -> {
            if (!wanted.expires()) {
                throw difference(key, "is missing in the new cluster");
            }
        });
    }

    private static IllegalStateException difference(Bytes key, String problem) {
        return new IllegalStateException("the copy differs from its source: the key " + KeyText.of(key) + " " + problem
                + "; no other client may write to the copied keys before the copy is complete");
    }

    LiveReport report(long stored, long deleted) {
        return new LiveReport(index, listed.size(), stored, deleted, omitted, replaced);
    }
}
