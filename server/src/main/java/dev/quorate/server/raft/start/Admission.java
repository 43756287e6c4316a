/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.runtime.Environment;
import dev.quorate.membership.MemberIds;
import dev.quorate.membership.Membership;
import dev.quorate.membership.VersionDecision;
import dev.quorate.raft.node.StoredLog;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.schema.Command;
import dev.quorate.schema.Commands;
import dev.quorate.schema.MemberRecords;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.datadir.V2Entry;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Keeps a member that has lost its data directory out of Raft.
 *
 * <p>Such a member derives its former id from its settings, but has forgotten its votes and the writes that it
 * confirmed. Only its peers can distinguish it from a new member, and they may start later. So a member of a new
 * cluster asks each peer that appears, and takes part in Raft once enough of them for a majority have answered that it
 * has never started. No election could succeed earlier. Peers also send that answer unasked, because Raft works over
 * connections that only one side can open. Thread-safe.
 */
final class Admission {
    private static final Logger LOG = Logs.of(Admission.class);
    private static final long POLL_MILLIS = 10;
    private static final long RETRY_MILLIS = 100;
    private static final long SUCCESSOR_MILLIS = 500;
    private static final long CONFIRM_MILLIS = 1_000;
    private static final long FIRST_WARNING_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Call that tells a member that it has never started. etcd and commit 8d32645e neither send nor handle it. */
    private static final String CONFIRM = "confirm-new-member";

    private final long self;
    private final int answersNeeded;
    private final List<String> ownUrls;
    private final Peers peers;
    private final Environment environment;
    private final Set<Long> answered = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> admitted = new CompletableFuture<>();

    private Admission(long self, int answersNeeded, List<String> ownUrls, Peers peers, Environment environment) {
        this.self = self;
        this.answersNeeded = answersNeeded;
        this.ownUrls = ownUrls;
        this.peers = peers;
        this.environment = environment;
    }

    /**
     * Asks the peers. A refusal fails the member.
     *
     * @param members the initial members; empty if this member has been in an election
     * @param ownUrls peer URLs of this member
     * @return completes when the member may take part in Raft
     */
    static CompletableFuture<Void> await(
            ClusterBootstrap.Identity identity,
            Set<Long> members,
            List<String> ownUrls,
            Peers peers,
            Environment environment) {
        long self = identity.memberId();
        if (members.size() < 2) {
            return CompletableFuture.completedFuture(null);
        }
        Admission admission = new Admission(self, members.size() / 2, ownUrls, peers, environment);
        LOG.atInfo()
                .addKeyValue("local-member-id", Long.toHexString(self))
                .addKeyValue("peers-needed", admission.answersNeeded)
                .log("waiting for peers to confirm that this member is new");
        List<Long> others = members.stream().filter(id -> id != self).toList();
        peers.calls().handle(CONFIRM, request -> {
            others.stream()
                    .filter(id -> request.equals(confirmation(identity.clusterId(), id, self)))
                    .forEach(id -> admission.later(0, () -> admission.decide(id, Set.of())));
            return CompletableFuture.completedFuture(Bytes.EMPTY);
        });
        long warnAt = environment.clock().monotonicNanos() + FIRST_WARNING_NANOS;
        others.forEach(id -> {
            admission.ask(id);
            admission.later(SUCCESSOR_MILLIS, () -> admission.askSuccessor(id, warnAt));
        });
        return admission.admitted;
    }

    /**
     * Tells each connected initial member that it has never started, until all have. It may be unable to ask, as when a
     * firewall or its certificate lets it only accept connections.
     *
     * @param members returns the answer of this member to {@link PeerCallNames#MEMBERS}
     */
    static void confirmToPeers(
            ClusterBootstrap.Identity identity,
            Supplier<CompletionStage<Bytes>> members,
            Peers peers,
            Environment environment) {
        Runnable round = () -> members.get()
                .thenApply(answer -> confirm(identity, answer, peers))
                .whenComplete((pending, failure) -> {
                    if (failure != null || pending) {
                        confirmToPeers(identity, members, peers, environment);
                    }
                });
        try {
            environment.timer().schedule(round, CONFIRM_MILLIS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException closed) {
            LOG.debug("stopped confirming new members");
        }
    }

    /** Returns whether an initial member has not started. Members that were added later have no name until they do. */
    private static boolean confirm(ClusterBootstrap.Identity identity, Bytes members, Peers peers) {
        Set<Long> started = MemberRecords.startedIds(members);
        List<Long> pending = MemberRecords.decodeList(members).stream()
                .filter(member -> !member.name().isEmpty())
                .map(Member::id)
                .filter(id -> id != identity.memberId() && !started.contains(id))
                .toList();
        for (long id : pending) {
            if (peers.transport().connectedNanos(id) >= 0) {
                Bytes request = confirmation(identity.clusterId(), identity.memberId(), id);
                peers.calls().call(id, CONFIRM, request, RemoteMembers.OPTIONAL_TIMEOUT_NANOS); // retried next round
            }
        }
        return !pending.isEmpty();
    }

    private static Bytes confirmation(long clusterId, long from, long to) {
        return Bytes.utf8(Long.toHexString(clusterId) + " " + Long.toHexString(from) + " " + Long.toHexString(to));
    }

    /**
     * Refuses a member without data that its cluster knows as started. The message begins with that of etcd.
     *
     * @throws BootException if {@code started} contains the member
     */
    static void refuseIfStarted(long id, Set<Long> started) {
        if (started.contains(id)) {
            throw new BootException(
                    "member " + Long.toHexString(id) + " has already been bootstrapped, but its data"
                            + " directory is empty or new. Start it on its former directory, or restore it like its peers."
                            + " Otherwise remove the member from the cluster, add it again, delete what this start has written"
                            + " to the directory, and start it with initial-cluster-state=existing. To bootstrap another cluster instead, stop the running one first");
        }
    }

    /**
     * Refuses a member with a derived id whose URL belongs to a cluster with random ids.
     *
     * @throws BootException if one of the members has a random id, and another id has a URL of this member
     */
    static void refuseIfAutopilotHas(long id, List<String> ownUrls, List<Member> members) {
        if (members.stream().anyMatch(member -> MemberIds.isRandom(member.id()))
                && members.stream()
                        .anyMatch(member -> member.id() != id && !Collections.disjoint(member.peerUrls(), ownUrls))) {
            throw new BootException("the peer URL " + ownUrls.get(0) + " belongs to a running cluster that has used the"
                    + " autopilot, but the data directory is empty or new. Start this member on its former directory."
                    + " Otherwise delete what this start has written to the directory, and turn the autopilot on for"
                    + " all members, or replace the member with \"member remove\" and \"member add\"");
        }
    }

    /** Returns members that must not start empty, although the store may not mark them as started. */
    static Set<Long> startedWithoutMark(Membership stored, StoredLog log) {
        Set<Long> ids = new HashSet<>();
        // The commit index in the log lags, so the last publication may not be applied before a leader is elected.
        for (Entry entry : log.entries()) {
            if (entry.index() > log.state().commit()
                    && entry.type() == EntryType.NORMAL
                    && V2Entry.of(entry) == null
                    && Commands.decode(entry.data()).command() instanceof Command.ClusterMemberAttrSet published) {
                ids.add(published.memberId());
            }
        }
        // Older releases wrote no mark. A leader decides the cluster version only after all members have answered it.
        String version = stored.clusterVersion();
        boolean decided = !version.isEmpty() && !version.equals(VersionDecision.MIN_CLUSTER_VERSION.toString());
        // A restored log ends like that of a new member, which would therefore never be sent the restored keys.
        boolean restored = log.snapshot().term() == 1;
        if (decided || restored) {
            stored.members().stream()
                    .filter(member -> !member.name().isEmpty())
                    .map(Member::id)
                    .forEach(ids::add);
        }
        return ids;
    }

    private void ask(long peer) {
        if (admitted.isDone()) {
            return;
        }
        if (peers.transport().connectedNanos(peer) < 0) {
            later(POLL_MILLIS, () -> ask(peer));
            return;
        }
        peers.calls()
                .call(peer, PeerCallNames.MEMBERS, Bytes.EMPTY, RemoteMembers.REQUIRED_TIMEOUT_NANOS)
                .thenApply(MemberRecords::startedIds)
                .whenComplete((started, failure) -> {
                    if (failure == null) {
                        later(0, () -> decide(peer, started));
                    } else {
                        later(RETRY_MILLIS, () -> ask(peer));
                    }
                });
    }

    /**
     * Asks at the URL of a peer without a connection. A member that has replaced the peer has another id, so it never
     * connects. Its answer can only refuse this member, because it may also come from another cluster.
     *
     * @param warnAt monotonic time from which a failure is logged
     */
    private void askSuccessor(long peer, long warnAt) {
        if (admitted.isDone()) {
            return;
        }
        peers.calls()
                .call(peer, PeerCallNames.MEMBERS, Bytes.EMPTY, RemoteMembers.REQUIRED_TIMEOUT_NANOS)
                .thenApply(answer -> {
                    refuseIfAutopilotHas(self, ownUrls, MemberRecords.decodeList(answer));
                    return MemberRecords.startedIds(answer);
                })
                .whenComplete((started, failure) -> {
                    if (failure != null && EtcdException.causeOf(failure) instanceof BootException refusal) {
                        later(0, () -> refuse(refusal));
                    } else if (failure == null && started.contains(self)) {
                        later(0, () -> decide(peer, started));
                    } else {
                        long next = failure == null ? warnAt : maybeWarn(peer, failure, warnAt);
                        later(SUCCESSOR_MILLIS, () -> askSuccessor(peer, next));
                    }
                });
    }

    /** Returns the time of the next warning. */
    private long maybeWarn(long peer, Throwable failure, long warnAt) {
        long now = environment.clock().monotonicNanos();
        if (now - warnAt < 0 || admitted.isDone() || answered.contains(peer)) {
            return warnAt;
        }
        LOG.atWarn()
                .addKeyValue("remote-peer-id", Long.toHexString(peer))
                .addKeyValue("error", FailureText.of(EtcdException.causeOf(failure)))
                .log("cannot ask a peer whether this member is new, so it does not vote yet; start that peer, or check"
                        + " that it accepts the connections and the certificate of this member");
        return now + WARNING_INTERVAL_NANOS;
    }

    /** Runs on the timer thread. A late answer is ignored: by then this member may have published itself. */
    private void decide(long peer, Set<Long> started) {
        if (admitted.isDone()) {
            return;
        }
        try {
            refuseIfStarted(self, started);
        } catch (BootException refusal) {
            refuse(refusal);
            return;
        }
        answered.add(peer);
        if (answered.size() >= answersNeeded) {
            admitted.complete(null);
        }
    }

    private void refuse(BootException refusal) {
        if (admitted.completeExceptionally(refusal)) {
            environment.faults().fail(refusal);
        }
    }

    private void later(long millis, Runnable task) {
        try {
            environment.timer().schedule(task, millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException closed) {
            admitted.cancel(false);
        }
    }
}
