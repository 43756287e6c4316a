/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.logging.Logs;
import dev.quorate.member.replication.MembershipProposal.Outcome;
import dev.quorate.member.runtime.Headers;
import dev.quorate.membership.Membership;
import dev.quorate.membership.MembershipChange;
import dev.quorate.membership.ServerVersion;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.schema.MemberRecords;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Applies configuration changes, and updates the peers of the transport and the gauges. Confined to the apply thread.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/server.go}, {@code applyConfChange}.
 */
@API(status = API.Status.INTERNAL)
public final class MembershipApplier {
    private static final Logger LOG = Logs.of(MembershipApplier.class);

    private final Membership membership;
    private final Headers headers;
    private final PeerTransport peers;
    private final MembershipMetrics gauges;
    private final int learnersMax;
    private final Runnable onRemoved;
    private String clusterVersion;

    /**
     * @param learnersMax maximum number of learners for entries without a limit of their own, as etcd writes them
     * @param onRemoved called when this member has applied its own removal
     */
    public MembershipApplier(
            Membership membership,
            Headers headers,
            PeerTransport peers,
            Metrics metrics,
            int learnersMax,
            Runnable onRemoved) {
        this.membership = membership;
        this.headers = headers;
        this.peers = peers;
        this.learnersMax = learnersMax;
        this.onRemoved = onRemoved;
        this.clusterVersion = membership.clusterVersion();
        this.gauges = new MembershipMetrics(membership, metrics, headers.memberId());
        gauges.registerNew();
    }

    /** Removes all removed members from the transport and the metrics. */
    public void disconnectRemovedMembers() {
        membership.removed().forEach(peers::removePeer);
        gauges.removeSeriesOfRemovedMembers();
    }

    /** Updates peers and gauges after a snapshot has replaced the members. */
    public void onInstalled() {
        gauges.registerNew();
        for (Member member : membership.members()) {
            if (member.id() != headers.memberId()) {
                peers.addPeer(member.id(), member.peerUrls());
            }
        }
        disconnectRemovedMembers();
    }

    /** Updates the gauge of the cluster version, and returns whether the version was lowered since the last call. */
    boolean updateClusterVersion() {
        String next = membership.clusterVersion();
        if (next.equals(clusterVersion)) {
            return false;
        }
        ServerVersion before = ServerVersion.parse(clusterVersion);
        ServerVersion after = ServerVersion.parse(next);
        clusterVersion = next;
        gauges.registerNew();
        return before != null && after != null && after.compareTo(before) < 0;
    }

    Outcome apply(Entry entry, WriteBatch batch) {
        if (entry.type() != EntryType.CONF_CHANGE) {
            throw new IllegalStateException("entry " + entry.index() + " has the unsupported type " + entry.type());
        }
        ConfChange proposed = ConfChange.decode(entry.data());
        MembershipChange change = decode(proposed, entry.index());
        try {
            membership.check(
                    change,
                    change instanceof MembershipChange.Add
                            ? MemberRecords.learnersMax(proposed.context()).orElse(learnersMax)
                            : learnersMax);
        } catch (EtcdException e) {
            LOG.atError().addKeyValue("error", e.getMessage()).log("Validation on configuration change failed");
            return new Outcome(entry.index(), membership.members(), e);
        }
        Member before = membership.member(change.id());
        membership.apply(change, batch);
        log(change, before);
        updatePeer(change);
        gauges.registerNew();
        return new Outcome(entry.index(), membership.members(), null);
    }

    static MembershipChange decode(ConfChange change, long index) {
        if (change.type() == ConfChange.Type.REMOVE_NODE) {
            return new MembershipChange.Remove(change.nodeId());
        }
        MemberRecords.Context context = MemberRecords.decodeContext(change.context());
        Member member = context.member();
        if (member.id() != change.nodeId()) {
            throw new IllegalStateException("entry " + index + " has two member ids: "
                    + Long.toHexString(change.nodeId()) + " and " + Long.toHexString(member.id()));
        }
        if (change.type() == ConfChange.Type.UPDATE_NODE) {
            return new MembershipChange.Update(member.id(), member.peerUrls());
        }
        return context.promote() ? new MembershipChange.Promote(member.id()) : new MembershipChange.Add(member);
    }

    private void updatePeer(MembershipChange change) {
        boolean own = change.id() == headers.memberId();
        if (change instanceof MembershipChange.Remove) {
            if (own) {
                onRemoved.run();
            } else {
                peers.removePeer(change.id());
                gauges.removeSeriesOfRemovedMembers();
            }
        } else if (!own && change instanceof MembershipChange.Add add) {
            peers.addPeer(add.id(), add.member().peerUrls());
        } else if (!own && change instanceof MembershipChange.Update update) {
            peers.addPeer(update.id(), update.peerUrls());
        }
    }

    private void log(MembershipChange change, @Nullable Member before) {
        LoggingEventBuilder event = LOG.atInfo()
                .addKeyValue("cluster-id", Long.toHexString(headers.clusterId()))
                .addKeyValue("local-member-id", Long.toHexString(headers.memberId()));
        String id = Long.toHexString(change.id());
        switch (change) {
            case MembershipChange.Add add ->
                event.addKeyValue("added-peer-id", id)
                        .addKeyValue("added-peer-peer-urls", add.member().peerUrls())
                        .addKeyValue("added-peer-is-learner", add.member().learner())
                        .log("added member");
            case MembershipChange.Promote _ ->
                event.addKeyValue("promoted-member-id", id).log("promote member");
            case MembershipChange.Update update ->
                event.addKeyValue("updated-remote-peer-id", id)
                        .addKeyValue("updated-remote-peer-urls", update.peerUrls())
                        .log("updated member");
            case MembershipChange.Remove _
            when before != null ->
                event.addKeyValue("removed-remote-peer-id", id)
                        .addKeyValue("removed-remote-peer-urls", before.peerUrls())
                        .addKeyValue("removed-remote-peer-is-learner", before.learner())
                        .log("removed member");
            case MembershipChange.Remove _ -> {}
        }
    }
}
