/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import org.apiguardian.api.API;

/** The work of a client while it is the leader. See {@link Quorate#lead(String, String, LeaderTask)}. */
@API(status = API.Status.STABLE)
@FunctionalInterface
public interface LeaderTask {
    /**
     * Leads for one term, on a thread of its own. It must return soon after an interrupt.
     *
     * @param hold the leadership; it is given up when this method ends, and need not be closed
     * @throws Exception is logged, unless a loss or a close has interrupted a wait, or a call that was in progress
     */
    void run(Hold hold) throws Exception;
}
