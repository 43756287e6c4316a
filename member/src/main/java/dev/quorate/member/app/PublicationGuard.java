/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.member.apply.OldEtcd;
import dev.quorate.member.replication.LeaderTracker;
import dev.quorate.member.runtime.AsyncDelays;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.LogKind.Trait;
import dev.quorate.member.runtime.MemberSettings;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Asks the peers for their server versions before an attempt to publish, and fails the member beside an
 * {@link OldEtcd}.
 *
 * <p>It first waits for a leader, because Raft would queue the proposal, and later hand it to peers that were not
 * running when they were asked. It asks all peers, but awaits only the leader and the connected ones, so that an
 * unreachable peer does not delay a new cluster. Thread-safe.
 */
final class PublicationGuard {
    private final Membership membership;
    private final LeaderTracker leaders;
    private final Peers peers;
    private final MemberSettings settings;
    private final Environment environment;
    private final AsyncDelays delays;
    private CompletableFuture<Void> nextLeader = new CompletableFuture<>(); // guarded by this
    private volatile boolean refused;

    PublicationGuard(
            Membership membership,
            LeaderTracker leaders,
            Peers peers,
            MemberSettings settings,
            Environment environment) {
        this.membership = membership;
        this.leaders = leaders;
        this.peers = peers;
        this.settings = settings;
        this.environment = environment;
        delays = new AsyncDelays(environment.timer());
        leaders.whenNewLeader(this::leaderElected);
    }

    private synchronized void leaderElected() {
        CompletableFuture<Void> awaited = nextLeader;
        nextLeader = new CompletableFuture<>();
        var _ = delays.afterMillis(0).thenAccept(awaited::complete); // not on the thread of Raft
    }

    /**
     * Completes when the publication may be proposed. Fails if no leader appears within the request timeout. Never
     * completes once it has failed the member.
     */
    CompletableFuture<Void> check() {
        if (settings.log().has(Trait.HOLDS_STORE) || !OldEtcd.isPossibleAt(membership.clusterVersion())) {
            return CompletableFuture.completedFuture(null);
        }
        return leaderOrTimeout().thenCompose(waited -> askPeers());
    }

    private synchronized CompletableFuture<?> leaderOrTimeout() {
        return leaders.leaderId() != 0
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.anyOf(nextLeader, delays.afterMillis(settings.requestTimeoutMillis()));
    }

    private CompletableFuture<Void> askPeers() {
        long leader = leaders.leaderId();
        Set<Long> ids = new TreeSet<>(Set.of(leader)); // a joining member may not have the leader's row yet
        membership.members().forEach(member -> ids.add(member.id()));
        ids.removeAll(List.of(0L, settings.memberId()));
        List<CompletableFuture<?>> awaited = new ArrayList<>();
        for (long id : ids) {
            CompletableFuture<?> answered = peers.calls()
                    .call(id, PeerCallNames.VERSION, Bytes.EMPTY, OldEtcd.TIMEOUT_NANOS)
                    .thenAccept(answer -> OldEtcd.refusal(id, answer).ifPresent(this::refuse))
                    .exceptionally(unanswered -> null)
                    .toCompletableFuture();
            if (id == leader || peers.transport().connectedNanos(id) >= 0) {
                awaited.add(answered);
            }
        }
        return CompletableFuture.allOf(awaited.toArray(CompletableFuture<?>[]::new))
                .thenCompose(answered -> {
                    if (refused) {
                        return new CompletableFuture<Void>();
                    }
                    return leader == 0
                            ? CompletableFuture.<Void>failedFuture(EtcdError.TIMEOUT.exception())
                            : CompletableFuture.<Void>completedFuture(null);
                });
    }

    private void refuse(String message) {
        refused = true;
        environment.faults().fail(new IllegalStateException(message));
    }
}
