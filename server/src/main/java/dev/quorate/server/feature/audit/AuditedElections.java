/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.audit;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.model.CampaignResponse;
import dev.quorate.api.model.Leader;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.ProclaimResponse;
import dev.quorate.api.model.ResignResponse;
import dev.quorate.api.rpc.ElectionMethods;
import java.util.concurrent.CompletableFuture;

/** Election service that records calls. */
record AuditedElections(Elections elections, CallAudit audit) implements Elections {

    @Override
    public CompletableFuture<CampaignResponse> campaign(Bytes name, long lease, Bytes value) {
        return audit.change(
                Subject.ofKey(ElectionMethods.CAMPAIGN, name),
                elections.campaign(name, lease, value),
                CampaignResponse::header);
    }

    @Override
    public CompletableFuture<ProclaimResponse> proclaim(Leader leader, Bytes value) {
        return audit.change(
                Subject.ofKey(ElectionMethods.PROCLAIM, leader.key()),
                elections.proclaim(leader, value),
                ProclaimResponse::header);
    }

    @Override
    public CompletableFuture<LeaderResponse> leader(Bytes name) {
        return audit.read(Subject.ofKey(ElectionMethods.LEADER, name), elections.leader(name));
    }

    @Override
    public Observation observe(Bytes name, Observer observer) {
        return elections.observe(name, new Observer() {
            @Override
            public void onLeader(LeaderResponse response) {
                observer.onLeader(response);
            }

            @Override
            public void onEnd(Throwable cause) {
                audit.denied(Subject.ofKey(ElectionMethods.OBSERVE, name), cause);
                observer.onEnd(cause);
            }
        });
    }

    @Override
    public CompletableFuture<ResignResponse> resign(Leader leader) {
        return audit.change(
                Subject.ofKey(ElectionMethods.RESIGN, leader.key()), elections.resign(leader), ResignResponse::header);
    }
}
