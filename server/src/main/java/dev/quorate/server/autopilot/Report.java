/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.server.backup.KnownSnapshot;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Request and response of the one call between instances. Immutable.
 *
 * @param instance the sender
 * @param seeds its initial cluster; only in a request
 * @param token its cluster token; only in a request
 * @param removed whether the id in the request was removed from the cluster
 * @param obstacle why the leader does not admit the sender of the request, or why an empty seed objects to a bootstrap;
 *     otherwise empty
 * @param snapshots the files that an empty seed knows of, if they are its only obstacle
 */
@API(status = API.Status.INTERNAL)
public record Report(
        Instance instance,
        Status status,
        String seeds,
        String token,
        boolean removed,
        String obstacle,
        List<KnownSnapshot> snapshots) {
    /** Name of the call. */
    public static final String CALL = "autopilot";

    /**
     * What the sender is doing. All are false for an instance of a release without them.
     *
     * @param hasLeader it leads, or is connected to a leader
     * @param applying it has not applied the log that it has received
     * @param forcing it is about to force a recovery
     * @param recovers its release has {@code quoratectl recover} and {@code initial-snapshot}
     * @param leaderId of that leader; 0 if it is not known
     */
    record Status(boolean hasLeader, boolean applying, boolean forcing, boolean recovers, long leaderId) {
        Status(boolean hasLeader, boolean applying, boolean forcing) {
            this(hasLeader, applying, forcing, true, 0);
        }
    }

    Report(Instance instance, Status status) {
        this(instance, status, "", "", false, "", List.of());
    }

    Report asRequest(String ownSeeds, String ownToken) {
        return new Report(instance, status, ownSeeds, ownToken, false, "", List.of());
    }

    Report asResponse(boolean callerRemoved, String reason) {
        return new Report(instance, status, "", "", callerRemoved, reason, List.of());
    }

    Report with(List<KnownSnapshot> known) {
        return new Report(instance, status, seeds, token, removed, obstacle, known);
    }

    /**
     * Returns this report without its leader, if that has stepped down according to its own report. A learner never
     * campaigns, so it keeps such a leader while it is connected to it.
     */
    Report checkedAgainst(Collection<Report> others) {
        if (others.stream().noneMatch(other -> other.instance.id() == status.leaderId && !other.status.hasLeader)) {
            return this;
        }
        Status checked = new Status(false, status.applying, status.forcing, status.recovers, 0);
        return new Report(instance, checked, seeds, token, removed, obstacle, snapshots);
    }

    /** Returns whether two instances have different histories, and neither may join the other. */
    boolean isSplitFrom(Report other) {
        History own = instance.history();
        History theirs = other.instance.history();
        if (theirs.forkFrom(own).isPresent()) {
            return isBarredFrom(theirs);
        } else if (own.forkFrom(theirs).isPresent()) {
            return other.isBarredFrom(own);
        }
        return own.clusterId() != theirs.clusterId() && instance.hasData() && other.instance.hasData();
    }

    /** A member that was added by hand after a recovery without the autopilot does not know that fork. */
    private boolean isBarredFrom(History newer) {
        History own = instance.history();
        return (own.clusterId() != newer.clusterId() || instance.stage() == Instance.Stage.REJOINING)
                && (status.hasLeader || (own.end() != null && !newer.contains(own)));
    }

    Bytes encode() {
        ProtoWriter out = new ProtoWriter()
                .bytes(1, instance.encode())
                .string(2, seeds)
                .string(3, token)
                .bool(4, removed)
                .string(5, obstacle)
                .bool(6, status.hasLeader)
                .bool(7, status.applying)
                .bool(8, status.forcing)
                .bool(9, status.recovers)
                .varint(11, status.leaderId);
        snapshots.forEach(file -> out.bytesAlways(10, file.encode()));
        return out.toBytes();
    }

    /** Throws an unchecked exception if the bytes are no report. */
    public static Report decode(Bytes bytes) {
        Bytes instance = Bytes.EMPTY;
        String seeds = "";
        String token = "";
        boolean removed = false;
        String obstacle = "";
        boolean hasLeader = false;
        boolean applying = false;
        boolean forcing = false;
        boolean recovers = false;
        long leaderId = 0;
        List<KnownSnapshot> snapshots = new ArrayList<>();
        for (ProtoReader in = new ProtoReader(bytes); in.next(); ) {
            switch (in.field()) {
                case 1 -> instance = in.bytes();
                case 2 -> seeds = in.string();
                case 3 -> token = in.string();
                case 4 -> removed = in.bool();
                case 5 -> obstacle = in.string();
                case 6 -> hasLeader = in.bool();
                case 7 -> applying = in.bool();
                case 8 -> forcing = in.bool();
                case 9 -> recovers = in.bool();
                case 10 -> snapshots.add(KnownSnapshot.decode(in.bytes()));
                case 11 -> leaderId = in.varint();
                default -> in.skip();
            }
        }
        Status status = new Status(hasLeader, applying, forcing, recovers, leaderId);
        return new Report(Instance.decode(instance), status, seeds, token, removed, obstacle, snapshots);
    }
}
