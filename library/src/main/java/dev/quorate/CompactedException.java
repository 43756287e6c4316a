/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.error.EtcdError;
import org.apiguardian.api.API;

/**
 * The store has discarded a revision that a list or a watch still needed, by a compaction or a restore. Start again
 * from the current state.
 */
@API(status = API.Status.STABLE)
public final class CompactedException extends QuorateException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception. */
    public CompactedException(String message) {
        super(message, EtcdError.COMPACTED.exception());
    }
}
