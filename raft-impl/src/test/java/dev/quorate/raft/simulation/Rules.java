/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.simulation;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.LogReader;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;

/** Rules of a simulation, and callbacks that check them. */
public interface Rules {
    /**
     * Creates the error to throw. The implementation also keeps the first one, since a node may catch it.
     *
     * @param rule the violated rule
     * @param values details of the violation
     * @return the error
     */
    Violation violated(String rule, Object... values);

    /**
     * Throws an error if a rule is violated.
     *
     * @param holds whether the rule holds
     * @param rule the rule
     * @param values details of the violation
     */
    default void require(boolean holds, String rule, Object... values) {
        if (!holds) {
            throw violated(rule, values);
        }
    }

    /**
     * Called when an entry was written to a disk.
     *
     * @param entry the entry
     * @param termBefore term of the entry before it
     */
    default void written(Entry entry, long termBefore) {}

    /**
     * Called before a member records its own snapshot in the log and truncates the log.
     *
     * @param process the process of the member
     * @param mark the snapshot
     */
    default void noted(SimulatedProcess process, SnapshotMark mark) {}

    /**
     * Called before a member records a received snapshot in the log.
     *
     * @param process the process of the member
     * @param snapshot the snapshot
     */
    default void vouches(SimulatedProcess process, Snapshot snapshot) {}

    /**
     * Called when a member sends a message.
     *
     * @param process the process of the member
     * @param message the message
     */
    default void sends(SimulatedProcess process, Message message) {}

    /**
     * Called when the network duplicates a message.
     *
     * @param message the message
     */
    default void repeats(Message message) {}

    /** Called with the result of reading committed entries from a real log, from an index on. */
    default void read(SimulatedProcess process, long first, LogReader.Slice slice) {}

    /** Called with the number of entries that a real log has read for a follower. */
    default void served(int count) {}

    /** Called when a proposal arrives before an earlier message of the same link. */
    default void overtaken(Message message) {}
}
