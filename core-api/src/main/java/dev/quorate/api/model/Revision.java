/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/**
 * Position in the history of the store. All changes of one transaction have the same main revision and consecutive sub
 * revisions. Ordered by main, then by sub revision.
 *
 * @param main main revision; the first change of a store has 2
 * @param sub position within the main revision, from 0
 */
@API(status = API.Status.STABLE)
public record Revision(long main, long sub) implements Comparable<Revision> {

    @Override
    public int compareTo(Revision other) {
        int order = Long.compare(main, other.main);
        return order != 0 ? order : Long.compare(sub, other.sub);
    }
}
