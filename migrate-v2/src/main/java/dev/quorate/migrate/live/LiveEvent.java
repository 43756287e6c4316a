/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.live;

import java.util.Set;

/**
 * Change of a node.
 *
 * @param action action of the v2 API, such as {@code set}; empty if older events were lost
 * @param node the node after the change
 */
record LiveEvent(String action, LiveNode node) {
    private static final Set<String> DELETIONS = Set.of("delete", "compareAndDelete", "expire");

    /** Returns whether the node and all nodes below it are gone. */
    boolean isDeletion() {
        return DELETIONS.contains(action);
    }

    /** Returns whether the node existed before and has kept its kind and its children. */
    boolean isUpdate() {
        return action.equals("update");
    }

    /** Returns whether the server no longer has the events before this one. */
    boolean isGap() {
        return action.isEmpty();
    }
}
