/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import java.io.IOException;
import java.util.Arrays;

/**
 * The saved form of a tree: its pages as they are in memory. The inner nodes are built again.
 *
 * <pre>
 * tree = (page, last revision at which its number of live keys changed)*, empty array, reserve for long keys
 * </pre>
 *
 * @param tree a published tree
 * @param sizeBytes its memory, with the reserve for long keys
 */
record TreeImage(TreeView tree, long sizeBytes) implements IndexImage {
    /** No writer has this epoch, so it copies a loaded page before it changes it. */
    private static final long EPOCH = 0;

    @Override
    public void writeTo(IndexOutput out) throws IOException {
        long pageBytes = write(tree.root, tree.newest, out);
        out.number(0);
        out.number(sizeBytes - pageBytes);
    }

    /** Writes the pages below a node, and returns their memory. */
    private static long write(Object node, long newest, IndexOutput out) throws IOException {
        if (node instanceof InnerNode inner) {
            long bytes = 0;
            for (int i = 0; i < inner.size(); i++) {
                bytes += write(inner.child(i), inner.newest(i), out);
            }
            return bytes;
        }
        byte[] page = (byte[]) node;
        if (KeyPage.count(page) > 0) {
            out.bytes(KeyPage.writable(page, EPOCH, 0)); // without free space
            out.number(newest);
        }
        return TreeWriter.sizeOf(page);
    }

    /** Reads a tree into a writer that is still empty. */
    static void read(IndexInput in, TreeWriter into) throws IOException {
        SiblingNodes pages = new SiblingNodes(1);
        byte[] last = {};
        for (byte[] page = in.bytes(); page.length > 0; page = in.bytes()) {
            IndexInput.check(KeyPage.isWellFormed(page) && KeyPage.isOwned(page, EPOCH), "a page is malformed");
            int count = KeyPage.count(page);
            byte[] first = KeyPage.key(page, 0);
            IndexInput.check(pages.size() == 0 || Arrays.compareUnsigned(last, first) < 0, "keys are out of order");
            byte[] separator = Arrays.copyOf(first, Arrays.mismatch(last, first) + 1);
            pages.add(separator, page, count - KeyPage.tombstones(page), in.number());
            last = KeyPage.key(page, count - 1);
        }
        into.restore(pages, in.number());
    }
}
