/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import dev.quorate.api.bytes.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * Applies changes to one tree. Pages without changes remain part of the new tree; the pages above and with changes are
 * written anew, and their old versions are released. Deleted rows can leave a page nearly empty: then the following
 * page is written anew, too, and fills it.
 */
final class TreeUpdate {
    private final Transaction transaction;
    private final Rows changes;
    private final TreeWriter writer;
    private boolean more;

    private TreeUpdate(Transaction transaction, Rows changes, int elementFlags) {
        this.transaction = transaction;
        this.changes = changes;
        this.writer = new TreeWriter(transaction, elementFlags);
        this.more = changes.next();
    }

    /**
     * Changes the rows of a bucket.
     *
     * @param root root of the bucket; null if it does not exist yet
     * @return the value of the bucket in the root tree
     */
    static Bytes ofBucket(Transaction transaction, Version.@Nullable BucketRoot root, Rows changes) {
        TreeUpdate update = new TreeUpdate(transaction, changes, 0);
        if (root == null) {
            update.addChangesBefore(null);
            return update.writer.finishBucket(0);
        }
        Page leaf = root.leaf();
        if (leaf == null) {
            update.mergeTree(root.page());
        } else {
            update.merge(leaf, 0, null);
        }
        return update.writer.finishBucket(root.sequence());
    }

    /**
     * Changes buckets in the root tree.
     *
     * @param root root page of the root tree
     * @return the new root page
     */
    static long ofRoot(Transaction transaction, long root, Rows changes) {
        TreeUpdate update = new TreeUpdate(transaction, changes, Layout.HOLDS_BUCKET);
        update.mergeTree(root);
        return update.writer.finish();
    }

    private void mergeTree(long root) {
        Page page = transaction.page(root);
        int height = 0;
        for (Page below = page; !below.isLeaf(); height++) {
            below = transaction.page(below.child(0));
        }
        transaction.release(page);
        merge(page, height, null);
    }

    /**
     * Adds the content of a page and the changes in its range.
     *
     * @param end first key after the page; null if there is none
     */
    private void merge(Page page, int height, @Nullable Bytes end) {
        if (page.isLeaf() != (height == 0)) {
            throw page.damaged("is not on the same level as its neighbors");
        }
        if (height == 0) {
            mergeRows(page);
            addChangesBefore(end);
            return;
        }
        for (int i = 0; i < page.count(); i++) {
            Bytes childEnd = i + 1 < page.count() ? page.key(i + 1) : end;
            boolean changed = more && (childEnd == null || changes.key().compareTo(childEnd) < 0);
            if (!changed && writer.canAttach(height - 1)) {
                writer.attach(height - 1, page.key(i), page.child(i));
            } else {
                CommitPhases phases = transaction.phases();
                CommitPhases.Phase before =
                        changed ? CommitPhases.Phase.SPILL : phases.enter(CommitPhases.Phase.REBALANCE);
                Page child = transaction.page(page.child(i));
                transaction.release(child);
                merge(child, height - 1, childEnd);
                if (!changed) {
                    phases.enter(before);
                }
            }
        }
    }

    private void mergeRows(Page leaf) {
        for (int i = 0; i < leaf.count(); i++) {
            Bytes key = leaf.key(i);
            addChangesBefore(key);
            if (more && changes.key().equals(key)) {
                addChange();
            } else {
                if (leaf.holdsBucket(i) != writer.holdsBuckets()) {
                    String what = "element " + i + " is a nested bucket, or a row outside of a bucket";
                    throw transaction.store().foreign(leaf.id(), what);
                }
                writer.add(key, leaf.value(i));
            }
        }
    }

    private void addChangesBefore(@Nullable Bytes end) {
        while (more && (end == null || changes.key().compareTo(end) < 0)) {
            addChange();
        }
    }

    private void addChange() {
        Bytes value = changes.value();
        if (value != null) {
            writer.add(changes.key(), value);
        }
        more = changes.next();
    }
}
