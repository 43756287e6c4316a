/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc.index;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import org.apiguardian.api.API;

/**
 * Index from keys to the revisions of their records. One thread writes; published views are thread-safe.
 *
 * <p>Each call of {@link #put} and {@link #tombstone} has a later revision than the one before. All changes of one main
 * revision are made before the next {@link #publish}.
 */
@API(status = API.Status.INTERNAL)
public interface VersionIndex {
    /** Returns the memory of the index, with unpublished changes. */
    IndexSize size();

    /**
     * Adds a version of a key.
     *
     * @param main main revision of the record
     * @param sub sub revision of the record
     * @param create main revision at which the key was created, at most {@code main}
     * @param version number of records since the creation of the key, at least 1
     */
    void put(Bytes key, long main, long sub, long create, long version);

    /**
     * Records the deletion of a key.
     *
     * @param key the key; ignored if the index does not contain it
     * @param main main revision of the tombstone
     * @param sub sub revision of the tombstone
     */
    void tombstone(Bytes key, long main, long sub);

    /**
     * Drops versions that reads at a revision and later do not need.
     *
     * @param main the compact revision; never decreases between calls
     * @param limit approximate maximum number of keys to remove
     * @return whether there is more to drop
     */
    boolean compact(long main, int limit);

    /**
     * Returns a view of the current state, including unpublished changes.
     *
     * @return the same view at each call; it follows the writer and is confined to the writer thread
     */
    View current();

    /**
     * Returns a view of the current state that never changes.
     *
     * @return a thread-safe view, if the caller publishes the reference safely
     */
    View publish();

    /** Returns the current content, without copying most of it. Call it between two main revisions. */
    IndexImage image();

    /**
     * One state of the index. Reads at a revision that was compacted before the view was published either return what
     * they returned before the compaction, or throw {@link MissingRecordException}.
     */
    interface View {
        /**
         * Finds the newest record of a key at a main revision or earlier.
         *
         * @param atMain the revision; a future revision means the newest one
         * @param into receives the version; undefined if the result is false
         * @return whether the key existed at that revision
         */
        boolean find(Bytes key, long atMain, Version into);

        /** Counts the keys that exist at a main revision. */
        long count(KeyRange range, long atMain);

        /**
         * Visits the keys that exist at a main revision, in key order, until the visitor returns false.
         *
         * @param visitor called for each key
         */
        void scan(KeyRange range, long atMain, Visitor visitor);

        /** Visits the last version of each key that was deleted after a main revision, and does not exist now. */
        void scanDeleted(long afterMain, Visitor visitor);
    }

    /** Called for each key of a scan. */
    @FunctionalInterface
    interface Visitor {
        /**
         * Called for a key.
         *
         * @param key array that contains the key; valid only during the call
         * @param offset index of the first byte of the key
         * @param version version of the key; valid only during the call
         * @return false to end the scan
         */
        boolean visit(byte[] key, int offset, int length, Version version);
    }

    /** Revision of a record, and what the index stores about it. Mutable, so that scans can reuse an instance. */
    final class Version {
        private long main;
        private long sub;
        private long create;
        private long version;
        private long previous;

        /** Returns the main revision of the record. */
        public long main() {
            return main;
        }

        /** Returns the sub revision of the record. */
        public long sub() {
            return sub;
        }

        /** Returns the main revision at which the key was created. */
        public long create() {
            return create;
        }

        /**
         * Returns the number of records since the key was created.
         *
         * @return the version, at least 1
         */
        public long version() {
            return version;
        }

        /** Returns whether the key exists, that is, whether this version is not a tombstone. */
        boolean isLive() {
            return version != 0;
        }

        /** Returns the address of the previous version in {@link VersionHistory}. */
        long previous() {
            return previous;
        }

        void set(long newMain, long newSub, long newCreate, long newVersion, long newPrevious) {
            main = newMain;
            sub = newSub;
            create = newCreate;
            version = newVersion;
            previous = newPrevious;
        }
    }
}
