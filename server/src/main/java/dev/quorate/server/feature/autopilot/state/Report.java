/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.state;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.backup.state.KnownSnapshot;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Lineage.Fork;
import dev.quorate.server.timeline.Position;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The message that instances exchange, both as the request and as the response of their call. Immutable.
 *
 * @param instance the record of the sender
 * @param seeds the sender's initial cluster; only in a request
 * @param token the sender's cluster token; only in a request
 * @param removed whether the id in the request was removed from the cluster; only in a response
 * @param obstacle what keeps the caller from joining or bootstrapping; only in a response
 */
@API(status = API.Status.INTERNAL)
public record Report(Instance instance, Status status, String seeds, String token, boolean removed, Obstacle obstacle) {
    /** Name of the call. */
    public static final String CALL = PeerCallNames.AUTOPILOT;

    /**
     * What the sender is doing.
     *
     * @param hasLeader it leads, or is connected to a leader
     * @param applying it has not applied the log that it has received
     * @param forcing it is about to force a recovery
     * @param leaderId the id of its leader; 0 if it is not known
     * @param copyEnd the last entry in old data that the sender keeps, if that data is intact and goes further than the
     *     log of its member; otherwise null
     * @param verdicts the encoded {@code ComparisonRecord} that lies with its latest data
     */
    public record Status(
            boolean hasLeader,
            boolean applying,
            boolean forcing,
            long leaderId,
            @Nullable Position copyEnd,
            Bytes verdicts) {
        public Status(boolean hasLeader, boolean applying, boolean forcing) {
            this(hasLeader, applying, forcing, 0, null, Bytes.EMPTY);
        }
    }

    public Report(Instance instance, Status status) {
        this(instance, status, "", "", false, Obstacle.NONE);
    }

    public Report asRequest(String ownSeeds, String ownToken) {
        return new Report(instance, status, ownSeeds, ownToken, false, Obstacle.NONE);
    }

    public Report asResponse(boolean callerRemoved, Obstacle reason) {
        return new Report(instance, status, "", "", callerRemoved, reason);
    }

    /**
     * Returns this report, but with no leader if the leader that it names reports having stepped down. A learner never
     * campaigns, so it would go on reporting such a leader.
     */
    public Report checkedAgainst(Collection<Report> others) {
        if (others.stream().noneMatch(other -> other.instance.id() == status.leaderId && !other.status.hasLeader)) {
            return this;
        }
        Status checked = new Status(false, status.applying, status.forcing, 0, status.copyEnd, status.verdicts);
        return new Report(instance, checked, seeds, token, removed, obstacle);
    }

    /** Returns the last entry of the latest intact data of the sender; null if it is not known. */
    public @Nullable Position latestEnd() {
        return status.copyEnd != null || instance.isMarkedCorrupt()
                ? status.copyEnd
                : instance.lineage().end();
    }

    /** Returns whether two instances have different lineages, and neither may join the other. */
    public boolean isSplitFrom(Report other) {
        Lineage own = instance.lineage();
        Lineage theirs = other.instance.lineage();
        if (theirs.forkFrom(own).isPresent()) {
            return isBarredFrom(theirs);
        } else if (own.forkFrom(theirs).isPresent()) {
            return other.isBarredFrom(own);
        }
        return own.clusterId() != theirs.clusterId() && instance.hasData() && other.instance.hasData();
    }

    /**
     * Returns whether the sender cannot join a cluster that was recovered from its lineage, because the sender has a
     * leader, or has writes that the recovery lacks.
     */
    private boolean isBarredFrom(Lineage newer) {
        Lineage own = instance.lineage();
        // A member with the same cluster id is part of that recovery. It lacks the fork if it was added by hand.
        boolean outside = own.clusterId() != newer.clusterId() || instance.stage() == Stage.REJOINING;
        return outside && (status.hasLeader || (own.end() != null && !newer.contains(own)));
    }

    public Bytes encode() {
        ProtoWriter out = new ProtoWriter()
                .bytes(1, instance.encode())
                .string(2, seeds)
                .string(3, token)
                .bool(4, removed)
                .string(5, obstacle.text())
                .bool(6, status.hasLeader)
                .bool(7, status.applying)
                .bool(8, status.forcing)
                .bool(9, true) // the previous release takes part in no recovery without it
                .bytes(14, status.verdicts)
                .varint(11, status.leaderId)
                .varint(12, obstacle.kind().ordinal());
        obstacle.snapshots().forEach(file -> out.bytesAlways(10, file.encode()));
        if (status.copyEnd != null) {
            out.bytesAlways(13, new Fork(0, 0, status.copyEnd).encode());
        }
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
        long leaderId = 0;
        Bytes verdicts = Bytes.EMPTY;
        long kind = 0;
        @Nullable Position copyEnd = null;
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
                case 10 -> snapshots.add(KnownSnapshot.decode(in.bytes()));
                case 11 -> leaderId = in.varint();
                case 12 -> kind = in.varint();
                case 13 -> copyEnd = Fork.decode(in.bytes()).end();
                case 14 -> verdicts = in.bytes();
                default -> in.skip();
            }
        }
        Status status = new Status(hasLeader, applying, forcing, leaderId, copyEnd, verdicts);
        return new Report(
                Instance.decode(instance), status, seeds, token, removed, Obstacle.decode(kind, obstacle, snapshots));
    }
}
