/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench.application;

import java.util.function.Consumer;

/** One instance of an application, with its client for one member. Thread-safe. */
interface Instance extends Locking {
    void create(String key, byte[] value) throws Exception;

    /** Overwrites a key that exists. */
    void put(String key, byte[] value) throws Exception;

    /** Adds one to a counter that starts at zero, and retries until that succeeds. Returns the stored count. */
    long increment(String key) throws Exception;

    /** Like {@link #increment}, with the library's own counter. */
    default long add(String key) throws Exception {
        return increment(key);
    }

    /** Passes each new value of a key to a callback. Returns when no later write can be missed. */
    void subscribe(String key, Consumer<byte[]> callback) throws Exception;
}
