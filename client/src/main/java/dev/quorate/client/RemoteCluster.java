/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.MemberAddRequest;
import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.MemberListRequest;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.model.MemberPromoteRequest;
import dev.quorate.api.model.MemberRemoveRequest;
import dev.quorate.api.model.MemberUpdateRequest;
import dev.quorate.api.rpc.ClusterMethods;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Cluster service of a remote cluster. A member without a leader refuses changes with reasons of its own. */
record RemoteCluster(Calls calls) implements Cluster {
    @Override
    public CompletableFuture<MemberListResponse> memberList(boolean linearizable) {
        return calls.call(ClusterMethods.MEMBER_LIST, new MemberListRequest(linearizable), true, linearizable);
    }

    @Override
    public CompletableFuture<MemberAddResponse> memberAdd(List<String> peerUrls, boolean learner) {
        return calls.local(ClusterMethods.MEMBER_ADD, new MemberAddRequest(peerUrls, learner));
    }

    @Override
    public CompletableFuture<MemberListResponse> memberRemove(long id) {
        return calls.local(ClusterMethods.MEMBER_REMOVE, new MemberRemoveRequest(id));
    }

    @Override
    public CompletableFuture<MemberListResponse> memberUpdate(long id, List<String> peerUrls) {
        return calls.call(ClusterMethods.MEMBER_UPDATE, new MemberUpdateRequest(id, peerUrls));
    }

    @Override
    public CompletableFuture<MemberListResponse> memberPromote(long id) {
        return calls.local(ClusterMethods.MEMBER_PROMOTE, new MemberPromoteRequest(id));
    }
}
