/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import org.apiguardian.api.API;

/** Receives changes from the history of a store. */
@API(status = API.Status.INTERNAL)
@FunctionalInterface
public interface ChangeVisitor {
    /**
     * Called for each change.
     *
     * @param change the change; later than all changes of previous calls
     * @return false to stop
     */
    boolean visit(Change change);
}
