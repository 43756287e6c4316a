/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.rpc;

import static dev.quorate.api.rpc.Method.IDEMPOTENT;
import static dev.quorate.api.rpc.Method.NOT_IDEMPOTENT;

import dev.quorate.api.message.LeaseMessages;
import dev.quorate.api.model.EmptyRequest;
import dev.quorate.api.model.GrantsRequest;
import dev.quorate.api.model.GrantsResponse;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LeaseGrantResponse;
import dev.quorate.api.model.LeaseKeepAliveRequest;
import dev.quorate.api.model.LeaseKeepAliveResponse;
import dev.quorate.api.model.LeaseLeasesResponse;
import dev.quorate.api.model.LeaseRevokeRequest;
import dev.quorate.api.model.LeaseRevokeResponse;
import dev.quorate.api.model.LeaseTimeToLiveRequest;
import dev.quorate.api.model.LeaseTimeToLiveResponse;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ReleaseRequest;
import dev.quorate.api.rpc.Method.Codec;
import org.apiguardian.api.API;

/** The RPCs of {@code etcdserverpb.Lease} and {@code quoratepb.Holds}. */
@API(status = API.Status.INTERNAL)
public final class LeaseMethods {

    public static final Method<LeaseGrantRequest, LeaseGrantResponse> GRANT = Method.unary(
            "etcdserverpb.Lease/LeaseGrant",
            "/v3/lease/grant",
            NOT_IDEMPOTENT,
            new Codec<>(LeaseMessages::grantRequest, LeaseMessages::write),
            new Codec<>(LeaseMessages::grantResponse, LeaseMessages::write));

    public static final Method<LeaseRevokeRequest, LeaseRevokeResponse> REVOKE = Method.unary(
            "etcdserverpb.Lease/LeaseRevoke",
            "/v3/lease/revoke",
            NOT_IDEMPOTENT,
            new Codec<>(LeaseMessages::revokeRequest, LeaseMessages::write),
            new Codec<>(LeaseMessages::revokeResponse, LeaseMessages::write));

    public static final Method<LeaseKeepAliveRequest, LeaseKeepAliveResponse> KEEP_ALIVE = Method.bidiStream(
            "etcdserverpb.Lease/LeaseKeepAlive",
            "/v3/lease/keepalive",
            IDEMPOTENT,
            new Codec<>(LeaseMessages::keepAliveRequest, LeaseMessages::write),
            new Codec<>(LeaseMessages::keepAliveResponse, LeaseMessages::write));

    public static final Method<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse> TIME_TO_LIVE = Method.unary(
            "etcdserverpb.Lease/LeaseTimeToLive",
            "/v3/lease/timetolive",
            IDEMPOTENT,
            new Codec<>(LeaseMessages::timeToLiveRequest, LeaseMessages::write),
            new Codec<>(LeaseMessages::timeToLiveResponse, LeaseMessages::write));

    public static final Method<EmptyRequest, LeaseLeasesResponse> LEASES = Method.unary(
            "etcdserverpb.Lease/LeaseLeases",
            "/v3/lease/leases",
            IDEMPOTENT,
            Codec.EMPTY,
            new Codec<>(LeaseMessages::leasesResponse, LeaseMessages::write));

    public static final Method<ReleaseRequest, RangeResponse> RELEASE = Method.unary(
            "quoratepb.Holds/Release",
            "/v3/holds/release",
            NOT_IDEMPOTENT,
            new Codec<>(LeaseMessages::releaseRequest, LeaseMessages::write),
            KvMethods.RANGE.response());

    public static final Method<GrantsRequest, GrantsResponse> GRANTS = Method.unary(
            "quoratepb.Holds/Grants",
            "/v3/holds/grants",
            NOT_IDEMPOTENT,
            new Codec<>(LeaseMessages::grantsRequest, LeaseMessages::write),
            new Codec<>(LeaseMessages::grantsResponse, LeaseMessages::write));

    private LeaseMethods() {}
}
