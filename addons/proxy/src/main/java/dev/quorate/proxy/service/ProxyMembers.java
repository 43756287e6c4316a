/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.service;

import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.model.ResponseHeader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Lists the proxies instead of the members, so that clients that update their endpoints stay with the proxies. Changes
 * of the cluster go to the members.
 *
 * <p>Source: etcd v3.7.1, {@code server/proxy/grpcproxy/cluster.go}.
 *
 * @param members the cluster service of the members
 * @param registry the registered proxies; null if proxies are not registered
 * @param self this proxy, for clients; null to list the members
 */
record ProxyMembers(
        Cluster members,
        @Nullable ProxyList registry,
        @Nullable ProxyEntry self) implements Cluster {
    @Override
    public CompletableFuture<MemberListResponse> memberList(boolean linearizable) {
        if (self == null) {
            return members.memberList(linearizable);
        }
        List<Member> only = List.of(new Member(0, self.name(), List.of(), List.of(self.address()), false));
        CompletableFuture<List<Member>> registered =
                registry == null ? CompletableFuture.completedFuture(only) : registry.members();
        return registered.thenApply(
                list -> new MemberListResponse(new ResponseHeader(0, 0, 0, 0), list.isEmpty() ? only : list));
    }

    @Override
    public CompletableFuture<MemberAddResponse> memberAdd(List<String> peerUrls, boolean learner) {
        return members.memberAdd(peerUrls, learner);
    }

    @Override
    public CompletableFuture<MemberListResponse> memberRemove(long id) {
        return members.memberRemove(id);
    }

    @Override
    public boolean isRemoved(long id) {
        return members.isRemoved(id);
    }

    @Override
    public CompletableFuture<MemberListResponse> memberUpdate(long id, List<String> peerUrls) {
        return members.memberUpdate(id, peerUrls);
    }

    @Override
    public CompletableFuture<MemberListResponse> memberPromote(long id) {
        return members.memberPromote(id);
    }
}
