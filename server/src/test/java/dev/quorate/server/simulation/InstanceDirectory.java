/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.membership.MemberIds;
import dev.quorate.raft.simulation.SimulatedDisk;
import dev.quorate.raft.spi.Entry;
import dev.quorate.server.datadir.RecoverRequests.Request;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.timeline.Position;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Data directory of a simulated instance. It survives crashes; a wipe replaces it with a new one. */
final class InstanceDirectory {
    /** Name of the instance that has written it. */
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
    boolean refusedForce; // after the faults, and also for a request
    boolean requestActed;
    final List<Data> corrupt = new ArrayList<>();
    final List<Data> passing = new ArrayList<>(); // corrupt only until the disk fault ends
    final List<Data> foundCorrupt =
            new ArrayList<>(); // until it is used again; a removed member may never read its data
    String response = ""; // to the last request

    @Nullable
    Request request; // of quoratectl recover

    @Nullable
    Backup export; // until the instance has a cluster again

    record Aside(Bytes record, Data data) {
        boolean isExported() {
            return Instance.decode(record).clusterId() == 0;
        }
    }

    /** Store and log. The ids are those in the head of the log. */
    record Data(long memberId, long clusterId, SimulatedDisk log, SimulatedStorage store, Path snapshots) {
        Position end() {
            List<Entry> entries = log.entries();
            return new Position(
                    entries.isEmpty() ? log.mark().term() : entries.getLast().term(), log.lastIndex());
        }
    }

    InstanceDirectory(String owner) {
        this.owner = owner;
    }

    long memberId() {
        return written == null ? 0 : written.id();
    }

    long clusterId() {
        return written == null ? 0 : written.clusterId();
    }

    /** Returns whether it has a store that has never run with the autopilot. */
    boolean isPlain() {
        return data != null && data.clusterId() == MemberIds.ofCluster(List.of(data.memberId()));
    }

    boolean isMarked() {
        return written != null && written.isMarkedCorrupt();
    }

    boolean isEmpty() {
        return (export != null || (data == null && asides.isEmpty())) && clusterId() == 0 && !damaged;
    }

    boolean isCorrupt(@Nullable Data some) {
        return corrupt.stream().anyMatch(known -> some != null && known.store() == some.store());
    }

    /** Returns whether some data is corrupt, or was marked as corrupt during a fault that has passed. */
    boolean isSuspect(@Nullable Data some) {
        return isCorrupt(some) || (some != null && foundCorrupt.contains(some));
    }

    /** Returns the data in place and the copies. */
    Stream<Data> allData() {
        return Stream.concat(Stream.ofNullable(data), asides.values().stream().map(Aside::data));
    }

    /** Runs {@code quoratectl recover}. */
    void submit(Request next) {
        if (record != null && request != Request.RECOVER) {
            request = next;
            requestActed = false;
        }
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
