/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.raft.simulation.Chance;
import dev.quorate.raft.simulation.SimulatedNetwork;

/** Environment of the simulated members. Provides time, randomness and faults. */
interface ServerWorld extends Chance {
    /** Returns the simulated time in nanoseconds. */
    long nanos();

    /** Runs other events while a member waits for its disk. The process may have crashed when this returns. */
    void block(ServerProcess process);

    /** Called when a process reaches the call in which it was scheduled to crash. */
    void crashed(ServerProcess process);

    /** Called when a member was added to the cluster. */
    void admit(long memberId);

    SimulatedNetwork network();

    ServerRules rules();

    Revisions revisions();

    LeaseClients leases();

    WrongWrite wrongWrite();
}
