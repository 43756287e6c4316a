/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.Adapters;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.member.apply.OldEtcd;
import dev.quorate.member.corruption.InitialCheck;
import dev.quorate.member.corruption.MemberHashes;
import dev.quorate.member.corruption.PeerHash;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.membership.Membership;
import dev.quorate.membership.ServerVersion;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.schema.HashRecord;
import dev.quorate.schema.MemberRecords;
import dev.quorate.schema.VersionsRecord;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.MemberConfig;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Queries the members of an existing cluster, before this member is one of them. Blocks; used at the start only.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/cluster_util.go}.
 */
final class RemoteMembers {
    /** Timeout for members that may not run yet. */
    static final long OPTIONAL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Timeout for members that have to run. */
    static final long REQUIRED_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A member rejects a certificate after this time if DNS is slow. It may accept the next attempt. */
    private static final long SLOW_FAILURE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final Clock CLOCK = new SystemClock();
    private static final Logger LOG = Logs.of(RemoteMembers.class);
    private static final ServerVersion MIN_CLUSTER_VERSION = new ServerVersion(3, 0, 0);
    private static final ServerVersion MAX_CLUSTER_VERSION = new ServerVersion(3, 7, 0);
    private static final ServerVersion NEXT_CLUSTER_VERSION = new ServerVersion(3, 8, 0);

    private final @Nullable PeerTransportProvider provider;
    private final @Nullable PeerTls tls;
    private final PeerSockets sockets;
    private final long requestNanos;
    private final Adapters adapters;
    private final StartWaits waits;

    /**
     * Creates a client.
     *
     * @param provider sends the requests; null if there is no transport, then every query fails
     * @param tls certificates for {@code https} URLs; null for none
     * @param sockets options of the connections
     * @param requestNanos timeout for members that are known to run
     * @param adapters have the discovery
     * @param waits can end the queries
     */
    RemoteMembers(
            @Nullable PeerTransportProvider provider,
            @Nullable PeerTls tls,
            PeerSockets sockets,
            long requestNanos,
            Adapters adapters,
            StartWaits waits) {
        this.adapters = adapters;
        this.waits = waits;
        this.provider = provider;
        this.tls = tls;
        this.sockets = sockets;
        this.requestNanos = requestNanos;
    }

    /** A cluster in the view of one of its members; sorted by member id, with the ids of those that have started. */
    record Found(long clusterId, List<Member> members, Set<Long> started) {
        /** Returns the text that etcd logs. */
        @Override
        public String toString() {
            return members.stream()
                    .map(member -> "&{ID:" + Long.toHexString(member.id()) + " RaftAttributes:{PeerURLs:["
                            + String.join(" ", member.peerUrls()) + "] IsLearner:" + member.learner()
                            + "} Attributes:{Name:" + member.name() + " ClientURLs:["
                            + String.join(" ", member.clientUrls()) + "]}}")
                    .collect(Collectors.joining(
                            " ", "{ClusterID:" + Long.toHexString(clusterId) + " Members:[", "] RemovedMemberIDs:[]}"));
        }
    }

    /** Returns the configuration with the initial members that discovery finds. */
    MemberConfig discover(MemberConfig config) {
        waits.setAwaited("the discovery of the other members");
        MemberConfig found = waits.await(() -> DiscoveredCluster.resolve(config, adapters));
        waits.setAwaited("");
        return found;
    }

    /** Calls an instance that may belong to no cluster. Does not block. */
    CompletionStage<Bytes> call(String url, String name, Bytes request, long timeoutNanos) {
        return send(url, name, request, timeoutNanos).thenApply(Answer::body);
    }

    /** Like {@link #call}, with the cluster id of the answer. Cancelling the future ends the call. */
    CompletableFuture<Answer> send(String url, String name, Bytes request, long timeoutNanos) {
        if (provider == null) {
            return CompletableFuture.failedFuture(new BootException("no peer transport is on the class path"));
        }
        return provider.ask(url, name, request, tls, sockets, timeoutNanos).toCompletableFuture();
    }

    /** Like {@code join}, but an interrupt ends the wait and the call. */
    Answer await(CompletableFuture<Answer> call) {
        try {
            return waits.await(() -> {
                try {
                    return call.get();
                } catch (ExecutionException e) {
                    throw new CompletionException(e.getCause());
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    throw new BootException("the start of the member was interrupted", e);
                }
            });
        } finally {
            call.cancel(false);
        }
    }

    /** Returns the members as reported by the first URL that responds. */
    Optional<Found> find(List<String> urls, long timeoutNanos) {
        for (String url : urls) {
            Optional<Answer> answer = ask(url, PeerCallNames.MEMBERS, timeoutNanos);
            if (answer.isPresent()) {
                try {
                    return Optional.of(new Found(
                            answer.get().clusterId(),
                            MemberRecords.decodeList(answer.get().body()).stream()
                                    .sorted((some, other) -> Long.compareUnsigned(some.id(), other.id()))
                                    .toList(),
                            MemberRecords.startedIds(answer.get().body())));
                } catch (IllegalArgumentException e) {
                    LOG.atWarn()
                            .addKeyValue("address", url)
                            .addKeyValue("error", e.getMessage())
                            .log("failed to unmarshal cluster response");
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Checks that this member supports the version of the cluster. At least one member has to respond.
     *
     * @throws BootException if no member responds, the version is not supported, or a member is an {@link OldEtcd}. A
     *     risky patch release counts only if this would be the first member of Quorate
     */
    void checkVersion(List<Member> members, boolean allowsRisk) {
        boolean downgrade = members.stream()
                .flatMap(member -> ask(member, PeerCallNames.DOWNGRADE_ENABLED).stream())
                .findFirst()
                .map(answer -> answer.toUtf8().strip().equals("true"))
                .orElse(false);
        ServerVersion lowest = downgrade ? NEXT_CLUSTER_VERSION : MIN_CLUSTER_VERSION;
        ServerVersion highest = downgrade ? NEXT_CLUSTER_VERSION : MAX_CLUSTER_VERSION;
        List<ServerVersion> versions = members.stream()
                .flatMap(member -> ask(member, PeerCallNames.VERSION).stream()
                        .map(answer -> refuseIfOld(member, answer, () -> allowsRisk || hasQuorate(members))))
                .map(answer -> ServerVersion.parse(VersionsRecord.decode(answer).cluster()))
                .flatMap(Stream::ofNullable)
                .toList();
        boolean fits = versions.stream()
                .allMatch(version -> version.compareTo(lowest) >= 0 && version.compareTo(highest) <= 0);
        if (versions.isEmpty() || !fits) {
            LOG.atWarn()
                    .addKeyValue("cluster-versions", versions)
                    .addKeyValue("minimum-cluster-version-supported", lowest)
                    .addKeyValue("maximum-cluster-version-supported", highest)
                    .log("cluster version of remote members is not compatible");
            throw new BootException("incompatible with current running cluster");
        }
    }

    private boolean hasQuorate(List<Member> members) {
        return members.stream().anyMatch(member -> ask(member, StoreGuard.CALL).isPresent());
    }

    private static Bytes refuseIfOld(Member member, Bytes versions, BooleanSupplier takesRisk) {
        OldEtcd.refusal(member.id(), versions)
                .or(() -> OldEtcd.risk(member.id(), versions)
                        .filter(_ -> !takesRisk.getAsBoolean())
                        .map(OldEtcd::refusalOf))
                .ifPresent(message -> {
                    throw new BootException(message);
                });
        return versions;
    }

    /**
     * Asks a member for the hash of its keys. Never fails.
     *
     * @param clusterId id of the cluster to which the member must belong
     */
    PeerHash hash(Member member, long clusterId, long revision) {
        PeerTransportProvider transport = provider;
        String problem = "no peer transport is on the class path";
        for (String url : transport == null ? List.<String>of() : member.peerUrls()) {
            try {
                Answer answer = await(Objects.requireNonNull(transport)
                        .ask(url, PeerCallNames.HASH_KV, HashRecord.encodeRequest(revision), tls, sockets, requestNanos)
                        .toCompletableFuture());
                return answer.clusterId() == clusterId
                        ? PeerHash.decode(member.id(), member.peerUrls(), answer.body())
                        : PeerHash.failed(member.id(), member.peerUrls(), "cluster ID mismatch");
            } catch (CompletionException e) {
                problem = FailureText.of(EtcdException.causeOf(e));
                LOG.atWarn()
                        .addKeyValue("requested-revision", revision)
                        .addKeyValue("remote-peer-endpoint", url)
                        .addKeyValue("error", problem)
                        .log("failed hash kv request");
            }
        }
        return PeerHash.failed(member.id(), member.peerUrls(), problem);
    }

    private Optional<Bytes> ask(Member member, String name) {
        return member.peerUrls().stream()
                .flatMap(url -> ask(url, name, requestNanos).stream())
                .map(Answer::body)
                .findFirst();
    }

    private Optional<Answer> ask(String url, String name, long timeoutNanos) {
        PeerTransportProvider transport = provider;
        if (transport == null) {
            return Optional.empty();
        }
        long startNanos = CLOCK.monotonicNanos();
        try {
            return Optional.of(await(transport
                    .ask(url, name, Bytes.EMPTY, tls, sockets, timeoutNanos)
                    .toCompletableFuture()
                    .orTimeout(timeoutNanos, TimeUnit.NANOSECONDS)));
        } catch (CompletionException e) {
            LOG.atInfo()
                    .addKeyValue("address", url)
                    .addKeyValue("asked-for", name)
                    .addKeyValue("error", FailureText.of(EtcdException.causeOf(e)))
                    .log("failed to reach the peer URL");
            long tookNanos = CLOCK.monotonicNanos() - startNanos;
            boolean retries = tls != null && Math.min(tookNanos, timeoutNanos - tookNanos) >= SLOW_FAILURE_NANOS;
            return retries ? ask(url, name, timeoutNanos - tookNanos) : Optional.empty();
        }
    }

    /**
     * Compares the keys of a restarting member with those of the running members.
     *
     * @throws BootException if they differ
     */
    void checkHashes(StoredMember stored, dev.quorate.member.app.Member restored) {
        RestoredHashes hashes = new RestoredHashes(stored, restored);
        if (!new InitialCheck(hashes).run().join()) {
            throw new BootException(
                    Long.toHexString(hashes.memberId()) + " found data inconsistency with peers"); // same text as etcd
        }
    }

    /** Hashes of the keys of all members, before this one has joined them. Blocks. */
    private final class RestoredHashes implements MemberHashes {
        private final ClusterBootstrap.Identity identity;
        private final List<Member> peers;
        private final dev.quorate.member.app.Member restored;

        RestoredHashes(StoredMember stored, dev.quorate.member.app.Member restored) {
            this.identity = stored.identity();
            this.peers = stored.initialPeers(Membership.restore(stored.engine()).members());
            this.restored = restored;
        }

        @Override
        public long memberId() {
            return identity.memberId();
        }

        @Override
        public CompletableFuture<HashRecord> own() {
            return CompletableFuture.completedFuture(restored.hashKeys());
        }

        @Override
        public boolean hasKeysAt(long revision) {
            return restored.state().store().hasKeysAt(revision);
        }

        @Override
        public CompletableFuture<List<PeerHash>> ofPeers(long revision) {
            return CompletableFuture.completedFuture(peers.stream()
                    .map(peer -> hash(peer, identity.clusterId(), revision))
                    .toList());
        }
    }
}
