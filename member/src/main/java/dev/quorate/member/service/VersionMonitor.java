/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.model.Member;
import dev.quorate.api.platform.FaultHandler;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.logging.Repeats;
import dev.quorate.member.apply.OldEtcd;
import dev.quorate.member.replication.LeaderTracker;
import dev.quorate.member.replication.Proposals;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.replication.Roster;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.membership.Membership;
import dev.quorate.membership.ServerVersion;
import dev.quorate.membership.VersionDecision;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.schema.Command;
import dev.quorate.schema.VersionsRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.apiguardian.api.API;
import org.slf4j.Logger;

/**
 * Maintains the cluster version. The leader asks all members for their server version and proposes the resulting
 * cluster version. It also ends a downgrade when every member runs the target version.
 *
 * <p>Thread-safe. Source: etcd v3.7.1, {@code server/etcdserver/server.go} ({@code monitorClusterVersions},
 * {@code monitorDowngrade}), {@code server/etcdserver/version/monitor.go}.
 */
@API(status = API.Status.INTERNAL)
public final class VersionMonitor {
    /** Interval at which {@link #update} must be called. */
    public static final long INTERVAL_MILLIS = 4000;

    private static final Logger LOG = Logs.of(VersionMonitor.class);

    private final Membership membership;
    private final Roster roster;
    private final LeaderTracker leaders;
    private final Proposals proposals;
    private final PeerCalls calls;
    private final long memberId;
    private final long callNanos;
    private final FaultHandler faults;
    private final Repeats repeats = new Repeats();
    private final AtomicBoolean updating = new AtomicBoolean();

    VersionMonitor(Membership membership, Replication replication, FaultHandler faults, MemberSettings settings) {
        this.membership = membership;
        this.roster = replication.roster();
        this.leaders = replication.leaders();
        this.proposals = replication.proposals();
        this.calls = replication.calls();
        this.faults = faults;
        this.memberId = settings.memberId();
        this.callNanos = TimeUnit.MILLISECONDS.toNanos(settings.requestTimeoutMillis());
    }

    /** Updates the cluster version if this member is the leader and no update is in progress. Never fails. */
    public CompletableFuture<Void> update() {
        return asLeader(this::decide);
    }

    /** Ends a downgrade when every member runs the target version. Otherwise like {@link #update}. */
    public CompletableFuture<Void> endDowngrade() {
        return membership.downgrade().enabled()
                ? asLeader(this::decideDowngrade)
                : CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<Void> asLeader(Function<List<String>, CompletableFuture<?>> decision) {
        if (leaders.leaderId() != memberId || proposals.isStopped() || !updating.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(null);
        }
        return serverVersions().thenCompose(decision::apply).handle((done, failure) -> {
            updating.set(false);
            if (failure != null && !(EtcdException.causeOf(failure) instanceof EtcdException)) {
                faults.fail(EtcdException.causeOf(failure));
            } else if (failure != null && !proposals.isStopped()) {
                LOG.atLevel(repeats.levelOf("update"))
                        .addKeyValue("error", FailureText.of(EtcdException.causeOf(failure)))
                        .log("failed to update cluster version");
            }
            return null;
        });
    }

    private CompletableFuture<List<String>> serverVersions() {
        List<CompletableFuture<String>> asked =
                roster.callable().stream().map(this::serverVersion).toList();
        return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
                .thenApply(all -> asked.stream().map(CompletableFuture::join).toList());
    }

    /** Returns the server version of a member; empty if the call fails. */
    private CompletableFuture<String> serverVersion(Member member) {
        if (member.id() == memberId) {
            return CompletableFuture.completedFuture(EtcdVersion.SERVER);
        }
        return calls.call(member.id(), PeerCallNames.VERSION, Bytes.EMPTY, callNanos)
                .toCompletableFuture()
                .thenApply(answer -> VersionsRecord.decode(answer).server())
                .exceptionally(failure -> {
                    LOG.atLevel(repeats.levelOf(Long.toHexString(member.id())))
                            .addKeyValue("remote-member-id", Long.toHexString(member.id()))
                            .addKeyValue("error", FailureText.of(EtcdException.causeOf(failure)))
                            .log("failed to get version");
                    return "";
                });
    }

    private CompletableFuture<?> decideDowngrade(List<String> servers) {
        ServerVersion target = ServerVersion.parse(membership.downgrade().targetVersion());
        if (membership.downgrade().enabled()
                && target != null
                && servers.stream().allMatch(server -> isOf(server, target))) {
            LOG.atInfo().addKeyValue("cluster-version", target).log("the cluster has been downgraded");
            return proposals.propose(new Command.DowngradeInfoSet(false, ""));
        }
        return CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<?> decide(List<String> servers) {
        if (servers.stream().anyMatch(OldEtcd::isOld)) {
            return CompletableFuture.completedFuture(null); // the entry would crash that member
        }
        String before = membership.clusterVersion();
        return VersionDecision.of(before, servers, membership.downgrade())
                .<CompletableFuture<?>>map(version -> proposeVersion(before, version.toString()))
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    private static boolean isOf(String server, ServerVersion target) {
        ServerVersion version = ServerVersion.parse(server);
        return version != null && version.cluster().equals(target);
    }

    private CompletableFuture<?> proposeVersion(String before, String version) {
        if (before.isEmpty()) {
            LOG.atInfo().addKeyValue("cluster-version", version).log("setting up initial cluster version using v3 API");
        } else {
            LOG.atInfo()
                    .addKeyValue("from", before)
                    .addKeyValue("to", version)
                    .log("updating cluster version using v3 API");
        }
        return proposals
                .propose(new Command.ClusterVersionSet(version))
                .thenRun(() ->
                        LOG.atInfo().addKeyValue("cluster-version", version).log("cluster version is updated"));
    }
}
