/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench.application;

import java.util.concurrent.Callable;

/** An instance of an application that has at least locks. Thread-safe. */
interface Locking {
    /** Returns a lock for one thread. Each call of it waits for the lock, and returns what releases it. */
    Callable<AutoCloseable> lock(String name) throws Exception;
}
