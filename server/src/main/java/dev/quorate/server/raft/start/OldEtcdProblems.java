/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.member.apply.OldEtcd;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Reports the connected peers that run a {@linkplain OldEtcd#risk risky etcd}. Called by one thread at a time. */
final class OldEtcdProblems {
    /** Longer than the interval between polls, so that each restart of a peer discards its answer. */
    private static final long SETTLED_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final Membership membership;
    private final Peers peers;
    private Map<Long, CompletableFuture<Bytes>> answers = Map.of();

    OldEtcdProblems(Membership membership, Peers peers) {
        this.membership = membership;
        this.peers = peers;
    }

    List<Problem> problems() {
        Map<Long, CompletableFuture<Bytes>> next = new HashMap<>();
        List<Problem> found = new ArrayList<>();
        for (var peer : membership.members()) {
            long id = peer.id();
            if (peers.transport().connectedNanos(id) < SETTLED_NANOS) {
                continue;
            }
            CompletableFuture<Bytes> answer = answers.get(id);
            if (answer == null || answer.isCompletedExceptionally()) {
                answer = peers.calls()
                        .call(id, PeerCallNames.VERSION, Bytes.EMPTY, OldEtcd.TIMEOUT_NANOS)
                        .toCompletableFuture();
            } else if (answer.state() == Future.State.SUCCESS) {
                OldEtcd.risk(id, answer.resultNow())
                        .ifPresent(risk -> found.add(ProblemCode.MEMBERS_OLD_ETCD.of(Long.toHexString(id), risk)));
            }
            next.put(id, answer);
        }
        answers = next;
        return found;
    }
}
