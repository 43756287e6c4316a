/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.simulation.Chance;
import dev.quorate.raft.spi.PeerTransport;

/** Environment of the simulated parts of a member. Provides random numbers and faults. */
interface World extends Chance {
    /** Runs other events while a member waits for its disk. The member may be dead afterwards. */
    void block(SimulatedLife life);

    /** Like {@link #block}, but the disk does not hang. By default, no other event happens. */
    default void interleave(SimulatedLife life) {}

    /** Returns whether the current write of a member fails. */
    boolean failsNow(SimulatedLife life);

    /** Called when a process dies within a call. */
    void crashed(SimulatedLife life);

    /** Returns the invariants to check. */
    Invariants invariants();

    /** Returns the history of all clients. */
    History history();

    /** Creates the transport of a new process. */
    PeerTransport transport(SimulatedLife life);

    /** Called when a node has stopped after an injected fault. */
    void ended(SimulatedLife life);
}
