/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import java.util.Locale;

/** Selects the faults of a simulated cluster. */
enum Profile {
    /** None. Threads run in any order, and clocks drift. */
    NODE(false, false, false, false),
    /** Messages are lost, duplicated and reordered; links fail. */
    NETWORK(true, false, false, false),
    /** Processes crash, are stopped and paused, on top of network faults. */
    CRASH(true, true, false, false),
    /** Processes crash, storage loses data that was not flushed, writes are torn, fail or hang. */
    DISK(false, true, true, false),
    /** Members are added, promoted and removed; leadership is transferred. Includes crashes and network faults. */
    MEMBERS(true, true, false, true),
    /** All faults. */
    ALL(true, true, true, true),
    /** All faults, with the real WAL on simulated files. */
    WAL(true, true, true, true);

    private final boolean network;
    private final boolean crashes;
    private final boolean disk;
    private final boolean members;

    Profile(boolean network, boolean crashes, boolean disk, boolean members) {
        this.network = network;
        this.crashes = crashes;
        this.disk = disk;
        this.members = members;
    }

    static Profile named(String name) {
        return valueOf(name.toUpperCase(Locale.ROOT));
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    boolean hasNetworkFaults() {
        return network;
    }

    boolean hasCrashes() {
        return crashes;
    }

    boolean hasDiskFaults() {
        return disk;
    }

    boolean changesMembers() {
        return members;
    }
}
