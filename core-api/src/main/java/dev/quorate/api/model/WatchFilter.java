/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Events that a watcher does not report. */
@API(status = API.Status.STABLE)
public enum WatchFilter {
    /** Omit puts. */
    NO_PUT,
    /** Omit deletions. */
    NO_DELETE
}
