/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import java.util.List;

/**
 * Work that ends with its {@link Context}. A close takes each step for all of them before the next step. So none waits
 * for another one, and a leader task keeps the locks that it has taken until it has returned.
 */
interface Tracked {
    /** Starts no further task, and returns those that other threads may run. The context is still open. */
    default List<TaskThread> lastTasks() {
        return List.of();
    }

    /** Signals the listeners of the user to stop. Does not block. */
    default void stopUserCode() {}

    /** Starts the revocation of all leases. Does not block. */
    default void release() {}

    /** Waits for that revocation. */
    default void awaitRelease() {}
}
