/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.KeyRange;
import dev.quorate.migrate.TtlMode;
import java.util.List;
import java.util.function.Consumer;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Port for the store that receives a live copy. Called by one thread; all methods block.
 *
 * <p>Once there is a position, the copy regards each key that the target lists as its own. A target that has other
 * writers must throw an exception instead of listing, overwriting or deleting one of their keys.
 */
@API(status = API.Status.STABLE)
public interface LiveTarget {
    /**
     * Key to store, or a directory that expires. A directory follows its content, and the target does not list it.
     *
     * @param key path of the node; that of a directory ends with a slash
     * @param ttlSeconds TTL of the node; 0 for none
     * @param directory path of the directory to which that TTL belongs, which may be the node itself; empty for a file
     *     with a TTL of its own
     */
    record Put(Bytes key, Bytes value, long ttlSeconds, Bytes directory) {
        /** Creates a put that shares no TTL. */
        public Put(Bytes key, Bytes value, long ttlSeconds) {
            this(key, value, ttlSeconds, Bytes.EMPTY);
        }

        /** Returns whether the node is a directory. */
        public boolean isDirectory() {
            return key.at(key.length() - 1) == '/';
        }
    }

    /**
     * Key in the target.
     *
     * @param value null if the target cannot read values
     * @param expires whether the key was stored with a TTL
     */
    record Entry(Bytes key, @Nullable Bytes value, boolean expires) {}

    /**
     * Source and settings to which a position belongs.
     *
     * @param cluster id of the source cluster, in hexadecimal
     * @param prefix prefix of the copied keys
     * @param ttl treatment of nodes with a TTL
     */
    record Job(String cluster, Bytes prefix, TtlMode ttl) {}

    /**
     * Returns the job that was stored with the position.
     *
     * @return null if there is none, which is the default
     */
    default @Nullable Job job() {
        return null;
    }

    /** Returns whether the target refuses anonymous clients; false by default. */
    default boolean authEnabled() {
        return false;
    }

    /**
     * Sets the job to store with each later position, and checks that the target would accept a transaction. Changes
     * nothing. By default, does nothing.
     *
     * @param largest the largest transaction that the copy needs for the present keys; may be empty
     * @throws IllegalArgumentException if the target would refuse the transaction
     */
    default void prepare(Job job, List<Put> largest) {}

    /**
     * Reads the keys of the copy with their values. By default, reads only the keys, so that the copy cannot compare
     * values.
     *
     * @param entries receives each key that begins with the prefix of the copy
     */
    default void forEachEntry(Consumer<Entry> entries) {
        forEachKey(key -> entries.accept(new Entry(key, null, false)));
    }

    /**
     * Returns the position that was stored last.
     *
     * @return the index; -1 if there is none
     */
    long position();

    /**
     * Reads the keys of the copy.
     *
     * @param keys receives each key that begins with the prefix of the copy
     */
    void forEachKey(Consumer<Bytes> keys);

    /**
     * Stores keys and the position atomically.
     *
     * @param puts at most {@link LiveCopy#BATCH} different keys
     * @param position index of the last change that the copy contains
     */
    void put(List<Put> puts, long position);

    /**
     * Deletes keys and stores the position atomically.
     *
     * @param ranges ranges that do not overlap
     * @param position index of the last change that the copy contains
     */
    void delete(List<KeyRange> ranges, long position);
}
