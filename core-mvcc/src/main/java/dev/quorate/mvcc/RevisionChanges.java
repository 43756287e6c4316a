/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import java.util.List;
import org.apiguardian.api.API;

/**
 * All changes of one revision.
 *
 * @param previous the revision before it; a jump has skipped those in between, and has no changes
 * @param revision the main revision
 * @param changes ordered by sub revision; must not be modified
 */
@API(status = API.Status.INTERNAL)
public record RevisionChanges(long previous, long revision, List<Change> changes) {
    public RevisionChanges(long revision, List<Change> changes) {
        this(revision - 1, revision, changes);
    }
}
