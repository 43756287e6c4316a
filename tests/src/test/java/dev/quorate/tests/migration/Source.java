/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.migration;

import dev.quorate.tests.migration.V2Tree.Change;

/** Cluster with the v2 API, and the model of its keys. */
interface Source {
    String url();

    V2Tree tree();

    /** Applies a change to cluster and model, and returns whether they accept it. */
    boolean write(Change change);

    /** Runs writes while watchers lag, then optionally clears the event history. A real server only runs them. */
    default void lag(Runnable writes, boolean clearHistory) {
        writes.run();
    }

    default void set(String path, String value) {
        if (!write(new Change("set", path, value, 0))) {
            throw new AssertionError("cannot set " + path);
        }
    }
}
