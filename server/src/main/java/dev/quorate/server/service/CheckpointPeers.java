/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.service;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.schema.Command;
import dev.quorate.server.replication.Replication;
import dev.quorate.server.runtime.MemberSettings;
import dev.quorate.server.service.LeaseCheckpoints.Clearing;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** The log and the other members, for {@link LeaseCheckpoints}. */
record CheckpointPeers(Membership membership, Replication replication, MemberSettings settings)
        implements LeaseCheckpoints.Cluster {
    /** Name of the call that a member answers if it clears a checkpoint at each renewal. It has no content. */
    static final String CALL = "clears-lease-checkpoints";

    @Override
    public long primaryTerm() {
        return replication.leaders().primaryTerm();
    }

    @Override
    public CompletableFuture<?> propose(Command.LeaseCheckpoint command, long term) {
        return replication.proposals().proposeInTerm(command, term);
    }

    @Override
    public CompletableFuture<Clearing> askMembers() {
        CompletableFuture<Clearing> all = CompletableFuture.completedFuture(Clearing.ALL);
        for (var member : membership.members()) {
            if (member.id() != settings.memberId()) {
                all = all.thenCombine(ask(member.id()), (some, next) -> some.compareTo(next) < 0 ? next : some);
            }
        }
        return all;
    }

    private CompletionStage<Clearing> ask(long id) {
        long nanos = TimeUnit.MILLISECONDS.toNanos(settings.electionMillis() / 2);
        return replication.calls().call(id, CALL, Bytes.EMPTY, nanos).handle((answer, failure) -> {
            if (failure == null) {
                return Clearing.ALL;
            }
            boolean older = EtcdException.causeOf(failure) instanceof PeerCallException known
                    && known.reason() == PeerCallException.Reason.NOT_HANDLED;
            return older ? Clearing.NOT_ALL : Clearing.UNKNOWN;
        });
    }
}
