/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.rpc;

import static dev.quorate.api.rpc.Method.IDEMPOTENT;
import static dev.quorate.api.rpc.Method.NOT_IDEMPOTENT;

import dev.quorate.api.message.ClusterMessages;
import dev.quorate.api.model.MemberAddRequest;
import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.MemberListRequest;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.model.MemberPromoteRequest;
import dev.quorate.api.model.MemberRemoveRequest;
import dev.quorate.api.model.MemberUpdateRequest;
import dev.quorate.api.rpc.Method.Codec;
import org.apiguardian.api.API;

/** The RPCs of {@code etcdserverpb.Cluster}. */
@API(status = API.Status.INTERNAL)
public final class ClusterMethods {
    private static final Codec<MemberListResponse> LIST_RESPONSE =
            new Codec<>(ClusterMessages::listResponse, ClusterMessages::write);

    public static final Method<MemberAddRequest, MemberAddResponse> MEMBER_ADD = Method.unary(
            "etcdserverpb.Cluster/MemberAdd",
            "/v3/cluster/member/add",
            NOT_IDEMPOTENT,
            new Codec<>(ClusterMessages::addRequest, ClusterMessages::write),
            new Codec<>(ClusterMessages::addResponse, ClusterMessages::write));

    public static final Method<MemberRemoveRequest, MemberListResponse> MEMBER_REMOVE = Method.unary(
            "etcdserverpb.Cluster/MemberRemove",
            "/v3/cluster/member/remove",
            NOT_IDEMPOTENT,
            new Codec<>(ClusterMessages::removeRequest, ClusterMessages::write),
            LIST_RESPONSE);

    public static final Method<MemberUpdateRequest, MemberListResponse> MEMBER_UPDATE = Method.unary(
            "etcdserverpb.Cluster/MemberUpdate",
            "/v3/cluster/member/update",
            NOT_IDEMPOTENT,
            new Codec<>(ClusterMessages::updateRequest, ClusterMessages::write),
            LIST_RESPONSE);

    public static final Method<MemberListRequest, MemberListResponse> MEMBER_LIST = Method.unary(
            "etcdserverpb.Cluster/MemberList",
            "/v3/cluster/member/list",
            IDEMPOTENT,
            new Codec<>(ClusterMessages::listRequest, ClusterMessages::write),
            LIST_RESPONSE);

    public static final Method<MemberPromoteRequest, MemberListResponse> MEMBER_PROMOTE = Method.unary(
            "etcdserverpb.Cluster/MemberPromote",
            "/v3/cluster/member/promote",
            NOT_IDEMPOTENT,
            new Codec<>(ClusterMessages::promoteRequest, ClusterMessages::write),
            LIST_RESPONSE);

    private ClusterMethods() {}
}
