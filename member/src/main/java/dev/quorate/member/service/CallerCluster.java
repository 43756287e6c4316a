/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service;

import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.member.access.Access;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Cluster service with the permissions of a caller. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code server/etcdserver/server.go}.
 */
record CallerCluster(ClusterService cluster, Access access) implements Cluster {
    @Override
    public CompletableFuture<MemberListResponse> memberList(boolean linearizable) {
        return access.asUser(() -> cluster.memberList(linearizable));
    }

    @Override
    public CompletableFuture<MemberAddResponse> memberAdd(List<String> peerUrls, boolean learner) {
        return access.asAdmin(() -> cluster.memberAdd(peerUrls, learner));
    }

    @Override
    public CompletableFuture<MemberListResponse> memberRemove(long id) {
        return access.asAdmin(() -> cluster.memberRemove(id));
    }

    @Override
    public boolean isRemoved(long id) {
        return cluster.isRemoved(id);
    }

    @Override
    public CompletableFuture<MemberListResponse> memberUpdate(long id, List<String> peerUrls) {
        return access.asAdmin(() -> cluster.memberUpdate(id, peerUrls));
    }

    @Override
    public CompletableFuture<MemberListResponse> memberPromote(long id) {
        return access.asAdmin(() -> cluster.memberPromote(id, access.token()));
    }
}
