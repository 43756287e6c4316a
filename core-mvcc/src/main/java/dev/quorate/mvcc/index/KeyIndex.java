/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Index that keeps the newest version of each key in a tree, and older versions beside it.
 *
 * <pre>
 *              InnerNode  children, and the number of live keys below each
 *             /    |    \
 *       KeyPage KeyPage KeyPage          sorted keys, each with its newest version
 *          |        \
 *          |previous |previous
 *          v         v
 *   [ version  version  version … ]      VersionHistory, in the order in which they were superseded
 *
 *   Tombstones: deleted keys that are still in the tree, until compaction removes them
 * </pre>
 *
 * <p>Compaction drops the beginning of the version history. A change copies the nodes on the path from the root to one
 * page, at most once between two publications. A view keeps its nodes for as long as it is referenced. Confined to the
 * writer thread, except for the views returned by {@link #publish}.
 */
@API(status = API.Status.INTERNAL)
public final class KeyIndex implements VersionIndex {
    private final VersionHistoryWriter history = new VersionHistoryWriter();
    private final TreeWriter writer;
    private final Tombstones tombstones = new Tombstones();
    private TreeView published;
    private boolean changed;

    /** Creates an empty index. */
    public KeyIndex() {
        this(TreeLimits.DEFAULT);
    }

    KeyIndex(TreeLimits limits) {
        writer = new TreeWriter(limits, history);
        published = writer.publish();
    }

    @Override
    public void put(Bytes key, long main, long sub, long create, long version) {
        changed = true;
        writer.put(key, main, sub, create, version);
    }

    @Override
    public void tombstone(Bytes key, long main, long sub) {
        changed = true;
        if (writer.put(key, main, sub, main, 0)) {
            tombstones.add(main, key);
        }
    }

    @Override
    public boolean compact(long main, int limit) {
        changed = true;
        writer.compactHistory(main);
        for (int i = 0; i < limit; i++) {
            Bytes key = tombstones.poll(main);
            if (key == null) {
                return false;
            }
            writer.remove(key, main);
        }
        return tombstones.has(main);
    }

    @Override
    public IndexSize size() {
        return new IndexSize(writer.sizeBytes() + tombstones.sizeBytes(), history.sizeBytes());
    }

    @Override
    public View current() {
        return writer.tree();
    }

    @Override
    public View publish() {
        if (changed) {
            published = writer.publish();
            changed = false;
        }
        return published;
    }

    @Override
    public IndexImage image() {
        List<IndexImage> parts =
                List.of(history.image(), tombstones.image(), new TreeImage(writer.publish(), writer.sizeBytes()));
        return out -> {
            for (IndexImage part : parts) {
                part.writeTo(out);
            }
        };
    }

    /** Reads the {@link #image} of an index that had the same layout and byte order. */
    public static KeyIndex read(IndexInput in) throws IOException {
        return read(in, TreeLimits.DEFAULT);
    }

    static KeyIndex read(IndexInput in, TreeLimits limits) throws IOException {
        KeyIndex index = new KeyIndex(limits);
        index.history.read(in);
        index.tombstones.read(in);
        TreeImage.read(in, index.writer);
        index.changed = true;
        return index;
    }
}
