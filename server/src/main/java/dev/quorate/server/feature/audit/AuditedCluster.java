/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.rpc.ClusterMethods;
import dev.quorate.api.rpc.Method;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Cluster service that records calls. */
record AuditedCluster(Cluster cluster, CallAudit audit) implements Cluster {

    @Override
    public CompletableFuture<MemberListResponse> memberList(boolean linearizable) {
        return audit.read(Subject.ofNames(ClusterMethods.MEMBER_LIST), cluster.memberList(linearizable));
    }

    @Override
    public CompletableFuture<MemberAddResponse> memberAdd(List<String> peerUrls, boolean learner) {
        return audit.change(
                Subject.ofNames(ClusterMethods.MEMBER_ADD, peerUrls.toArray(String[]::new)),
                cluster.memberAdd(peerUrls, learner),
                MemberAddResponse::header);
    }

    private CompletableFuture<MemberListResponse> change(
            Method<?, ?> method, long id, CompletableFuture<MemberListResponse> result) {
        return audit.change(Subject.ofId(method, id), result, MemberListResponse::header);
    }

    @Override
    public CompletableFuture<MemberListResponse> memberRemove(long id) {
        return change(ClusterMethods.MEMBER_REMOVE, id, cluster.memberRemove(id));
    }

    @Override
    public boolean isRemoved(long id) {
        return cluster.isRemoved(id);
    }

    @Override
    public CompletableFuture<MemberListResponse> memberUpdate(long id, List<String> peerUrls) {
        return change(ClusterMethods.MEMBER_UPDATE, id, cluster.memberUpdate(id, peerUrls));
    }

    @Override
    public CompletableFuture<MemberListResponse> memberPromote(long id) {
        return change(ClusterMethods.MEMBER_PROMOTE, id, cluster.memberPromote(id));
    }
}
