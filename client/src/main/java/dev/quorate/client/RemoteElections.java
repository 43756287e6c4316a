/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.model.CampaignRequest;
import dev.quorate.api.model.CampaignResponse;
import dev.quorate.api.model.Leader;
import dev.quorate.api.model.LeaderRequest;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.ProclaimRequest;
import dev.quorate.api.model.ProclaimResponse;
import dev.quorate.api.model.ResignRequest;
import dev.quorate.api.model.ResignResponse;
import dev.quorate.api.rpc.ElectionMethods;
import java.util.concurrent.CompletableFuture;

/** Election service of a remote cluster. */
record RemoteElections(Calls calls) implements Elections {
    @Override
    public CompletableFuture<CampaignResponse> campaign(Bytes name, long lease, Bytes value) {
        return calls.patient().call(ElectionMethods.CAMPAIGN, new CampaignRequest(name, lease, value));
    }

    @Override
    public CompletableFuture<ProclaimResponse> proclaim(Leader leader, Bytes value) {
        return calls.call(ElectionMethods.PROCLAIM, new ProclaimRequest(leader, value));
    }

    @Override
    public CompletableFuture<LeaderResponse> leader(Bytes name) {
        return calls.call(ElectionMethods.LEADER, new LeaderRequest(name));
    }

    @Override
    public Observation observe(Bytes name, Observer observer) {
        return new RemoteObservation(calls, name, observer).start();
    }

    @Override
    public CompletableFuture<ResignResponse> resign(Leader leader) {
        return calls.call(ElectionMethods.RESIGN, new ResignRequest(leader));
    }
}
