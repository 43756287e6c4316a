/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.core;

import org.apiguardian.api.API;

/** Result of handing a message to the core. */
@API(status = API.Status.INTERNAL)
public enum StepResult {
    /** The message was handled, or ignored as the protocol demands. */
    OK,
    /** The proposal was dropped and will never be committed. */
    PROPOSAL_DROPPED,
    /** The message is of a local type, which must not come from the network. */
    LOCAL_MESSAGE,
    /** The response is from a node that is not a member. */
    PEER_NOT_FOUND
}
