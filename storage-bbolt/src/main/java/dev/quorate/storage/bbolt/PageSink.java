/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

/** Receives pages in file order and assigns their numbers. */
interface PageSink {
    /**
     * Appends a page.
     *
     * @param node its content; not retained after the call
     */
    long append(Node node);

    /** Returns the page size in bytes. */
    int pageBytes();

    /** Counts pages without storing them. */
    final class Counter implements PageSink {
        private long next;

        Counter(long first) {
            next = first;
        }

        @Override
        public long append(Node node) {
            long id = next;
            next += node.pages();
            return id;
        }

        @Override
        public int pageBytes() {
            return Layout.PAGE_BYTES;
        }

        /** Returns the number of pages, including those before the first counted one. */
        long pages() {
            return next;
        }
    }
}
