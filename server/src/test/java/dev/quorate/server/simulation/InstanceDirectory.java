/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.server.autopilot.Instance;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Data directory of a simulated instance. It survives crashes; a wipe replaces it with a new one. */
final class InstanceDirectory {
    /** Name and URL of the instance that has written it. */
    final String owner;

    @Nullable
    Bytes record;

    final SortedMap<String, Aside> asides = new TreeMap<>();

    @Nullable
    Data data;

    /** Decoded form of the last record that was written; it stays when the record is set aside. */
    @Nullable
    Instance written;

    boolean hadToken;
    boolean damaged;
    boolean hadFlag; // force-new-cluster has been set since a start that ran Raft or forced a recovery
    boolean refusedForce;

    record Aside(Bytes record, Data data) {}

    /** Store and log. The ids are those in the head of the log. */
    record Data(long memberId, long clusterId, SimulatedDisk log, SimulatedStorage store, Path snapshots) {}

    InstanceDirectory(String owner) {
        this.owner = owner;
    }

    long memberId() {
        return written == null ? 0 : written.id();
    }

    long clusterId() {
        return written == null ? 0 : written.clusterId();
    }

    boolean isEmpty() {
        return data == null && asides.isEmpty() && clusterId() == 0 && !damaged;
    }

    /** Returns a copy. It shares the data, since no process may get as far as opening that. */
    InstanceDirectory copy() {
        InstanceDirectory copy = new InstanceDirectory(owner);
        copy.record = record;
        copy.asides.putAll(asides);
        copy.data = data;
        return copy;
    }
}
