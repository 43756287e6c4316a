/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.app;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.membership.MemberIds;
import dev.quorate.membership.Membership;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.schema.MemberRecords;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Lists and changes the members of the cluster. Thread-safe. */
final class ClusterService implements Cluster {
    private final Membership membership;
    private final MembershipChanges changes;
    private final LeaderCalls leader;
    private final LinearizableReads reads;
    private final Headers headers;
    private final Clock clock;
    private final Metrics metrics;
    private final Metrics.Counter promotions;

    ClusterService(
            Membership membership,
            MembershipChanges changes,
            LinearizableReads reads,
            LeaderCalls leader,
            Headers headers,
            Environment environment) {
        this.membership = membership;
        this.changes = changes;
        this.reads = reads;
        this.leader = leader;
        this.headers = headers;
        this.clock = environment.clock();
        this.metrics = environment.metrics();
        this.promotions = metrics.counter(
                "etcd_server_learner_promote_successes",
                "The total number of successful learner promotions while this member is leader.");
    }

    @Override
    public CompletableFuture<MemberListResponse> memberList(boolean linearizable) {
        return reads.read(linearizable, () -> response(membership.members()), () -> true);
    }

    @Override
    public CompletableFuture<MemberAddResponse> memberAdd(List<String> peerUrls, boolean learner) {
        List<String> urls;
        try {
            urls = MemberUrl.list(peerUrls).stream().map(MemberUrl::text).toList();
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(EtcdError.MEMBER_BAD_URLS.exception());
        }
        long id = MemberIds.ofAdded(urls, TimeUnit.MILLISECONDS.toSeconds(clock.wallMillis()));
        Member member = new Member(id, "", urls, List.of(), learner);
        return changes.add(member).thenApply(members -> new MemberAddResponse(headers.at(0), member, members));
    }

    @Override
    public CompletableFuture<MemberListResponse> memberRemove(long id) {
        return changes.remove(id).thenApply(this::response);
    }

    @Override
    public boolean isRemoved(long id) {
        return membership.isRemoved(id);
    }

    @Override
    public CompletableFuture<MemberListResponse> memberUpdate(long id, List<String> peerUrls) {
        return changes.update(id, peerUrls).thenApply(this::response);
    }

    @Override
    public CompletableFuture<MemberListResponse> memberPromote(long id) {
        return promote(id).thenApply(this::response);
    }

    /**
     * Promotes a learner to a voter. Other members forward the call to the leader, since only the leader tracks the
     * progress of learners.
     */
    CompletableFuture<List<Member>> promote(long id) {
        return leader.run(new LeaderCalls.Task<>(
                () -> promoteLocally(id),
                PeerCallNames.PROMOTE,
                Bytes.utf8(Long.toUnsignedString(id)),
                MemberRecords::decodeList,
                text -> Optional.ofNullable(PeerErrorMessages.finalPromotionError(text))
                        .map(refusal -> CompletableFuture.failedFuture(refusal.exception())),
                false));
    }

    private CompletableFuture<List<Member>> promoteLocally(long id) {
        return changes.promote(id).whenComplete((members, failure) -> {
            if (failure == null) {
                promotions.add(1);
            } else if (!LeaderCalls.isNotLeader(failure)) {
                metrics.counter(
                                "etcd_server_learner_promote_failures",
                                "The total number of failed learner promotions (likely learner not ready) while this"
                                        + " member is leader.",
                                "Reason",
                                FailureText.of(EtcdException.causeOf(failure)))
                        .add(1);
            }
        });
    }

    private MemberListResponse response(List<Member> members) {
        return new MemberListResponse(headers.at(0), members);
    }
}
