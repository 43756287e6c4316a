/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/**
 * Notified about changes of leadership, removal and failures. Implemented by the server.
 *
 * <p>All methods may be called on any thread and must return at once.
 */
@API(status = API.Status.INTERNAL)
public interface ConsensusListener {
    /** Called when leader or term have changed. One call at a time, in order. */
    void leaderChanged(ConsensusStatus status);

    /** Called when another member reports that this member was removed from the cluster. This member must stop. */
    void removed();

    /**
     * Called once, when the log, the state machine or the transport has failed. This member must stop.
     *
     * @param cause the failure
     */
    void failed(Throwable cause);
}
