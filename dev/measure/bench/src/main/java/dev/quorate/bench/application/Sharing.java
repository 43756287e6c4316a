/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench.application;

import java.util.concurrent.Callable;

/**
 * An instance that has semaphores and read-write locks. Each result is for one thread, like that of {@link Locking}.
 */
interface Sharing {
    Callable<AutoCloseable> permit(String name, int limit);

    Callable<AutoCloseable> readWriteLock(String name, boolean writes);
}
