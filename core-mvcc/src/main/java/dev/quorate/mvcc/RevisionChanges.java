/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import java.util.List;
import org.apiguardian.api.API;

/**
 * All changes of one revision.
 *
 * @param revision the main revision
 * @param changes at least one change, ordered by sub revision; must not be modified
 */
@API(status = API.Status.INTERNAL)
public record RevisionChanges(long revision, List<Change> changes) {}
