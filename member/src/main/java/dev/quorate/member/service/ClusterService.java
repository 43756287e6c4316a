/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.member.replication.LinearizableReads;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.replication.Roster;
import dev.quorate.member.runtime.Headers;
import dev.quorate.membership.MemberIds;
import dev.quorate.membership.Membership;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Lists and changes the members of the cluster. Thread-safe. */
final class ClusterService implements Cluster {
    private final Membership membership;
    private final MembershipChanges changes;
    private final Promotions promotions;
    private final LinearizableReads reads;
    private final Roster roster;
    private final Headers headers;
    private final Clock clock;

    ClusterService(
            Membership membership,
            MembershipChanges changes,
            Replication replication,
            Promotions promotions,
            Headers headers,
            Clock clock) {
        this.membership = membership;
        this.changes = changes;
        this.reads = replication.reads();
        this.roster = replication.roster();
        this.promotions = promotions;
        this.headers = headers;
        this.clock = clock;
    }

    @Override
    public CompletableFuture<MemberListResponse> memberList(boolean linearizable) {
        return reads.read(linearizable, () -> response(listed()), () -> true);
    }

    private List<Member> listed() {
        return membership.members().stream()
                .filter(one -> roster.isListed(one.id()))
                .toList();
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
        return roster.administer(() -> changes.add(member))
                .thenApply(members -> new MemberAddResponse(headers.at(0), member, members));
    }

    @Override
    public CompletableFuture<MemberListResponse> memberRemove(long id) {
        return roster.administer(() -> changes.remove(id)).thenApply(this::response);
    }

    @Override
    public boolean isRemoved(long id) {
        return membership.isRemoved(id);
    }

    @Override
    public CompletableFuture<MemberListResponse> memberUpdate(long id, List<String> peerUrls) {
        return roster.administer(() -> changes.update(id, peerUrls)).thenApply(this::response);
    }

    @Override
    public CompletableFuture<MemberListResponse> memberPromote(long id) {
        return memberPromote(id, "");
    }

    /** @param token valid token of the caller; empty if it has none */
    CompletableFuture<MemberListResponse> memberPromote(long id, String token) {
        return roster.administer(() -> promotions.promote(id, token)).thenApply(this::response);
    }

    private MemberListResponse response(List<Member> members) {
        return new MemberListResponse(headers.at(0), members);
    }
}
