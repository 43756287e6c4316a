/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.rpc;

import static dev.quorate.api.rpc.Method.IDEMPOTENT;
import static dev.quorate.api.rpc.Method.NOT_IDEMPOTENT;

import dev.quorate.api.message.ElectionMessages;
import dev.quorate.api.model.CampaignRequest;
import dev.quorate.api.model.CampaignResponse;
import dev.quorate.api.model.LeaderRequest;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.ProclaimRequest;
import dev.quorate.api.model.ProclaimResponse;
import dev.quorate.api.model.ResignRequest;
import dev.quorate.api.model.ResignResponse;
import dev.quorate.api.rpc.Method.Codec;
import org.apiguardian.api.API;

/** The RPCs of {@code v3electionpb.Election}. */
@API(status = API.Status.INTERNAL)
public final class ElectionMethods {
    private static final Codec<LeaderRequest> LEADER_REQUEST =
            new Codec<>(ElectionMessages::leaderRequest, ElectionMessages::write);
    private static final Codec<LeaderResponse> LEADER_RESPONSE =
            new Codec<>(ElectionMessages::leaderResponse, ElectionMessages::write);

    public static final Method<CampaignRequest, CampaignResponse> CAMPAIGN = Method.unary(
            "v3electionpb.Election/Campaign",
            "/v3/election/campaign",
            NOT_IDEMPOTENT,
            new Codec<>(ElectionMessages::campaignRequest, ElectionMessages::write),
            new Codec<>(ElectionMessages::campaignResponse, ElectionMessages::write));

    public static final Method<ProclaimRequest, ProclaimResponse> PROCLAIM = Method.unary(
            "v3electionpb.Election/Proclaim",
            "/v3/election/proclaim",
            NOT_IDEMPOTENT,
            new Codec<>(ElectionMessages::proclaimRequest, ElectionMessages::write),
            new Codec<>(ElectionMessages::proclaimResponse, ElectionMessages::write));

    public static final Method<LeaderRequest, LeaderResponse> LEADER = Method.unary(
            "v3electionpb.Election/Leader", "/v3/election/leader", IDEMPOTENT, LEADER_REQUEST, LEADER_RESPONSE);

    public static final Method<LeaderRequest, LeaderResponse> OBSERVE = Method.serverStream(
            "v3electionpb.Election/Observe", "/v3/election/observe", IDEMPOTENT, LEADER_REQUEST, LEADER_RESPONSE);

    public static final Method<ResignRequest, ResignResponse> RESIGN = Method.unary(
            "v3electionpb.Election/Resign",
            "/v3/election/resign",
            NOT_IDEMPOTENT,
            new Codec<>(ElectionMessages::resignRequest, ElectionMessages::write),
            new Codec<>(ElectionMessages::resignResponse, ElectionMessages::write));

    private ElectionMethods() {}
}
