/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.namespace;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.model.CampaignResponse;
import dev.quorate.api.model.Leader;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.ProclaimResponse;
import dev.quorate.api.model.ResignResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * Elections of a namespace.
 *
 * @param all the elections of the cluster
 */
record NamespacedElections(Elections all, Namespace namespace) implements Elections {
    @Override
    public CompletableFuture<CampaignResponse> campaign(Bytes name, long lease, Bytes value) {
        return Namespace.map(
                all.campaign(namespace.add(name), lease, value),
                response -> new CampaignResponse(response.header(), renamed(response.leader(), namespace::remove)));
    }

    @Override
    public CompletableFuture<ProclaimResponse> proclaim(Leader leader, Bytes value) {
        return all.proclaim(renamed(leader, namespace::add), value);
    }

    @Override
    public CompletableFuture<LeaderResponse> leader(Bytes name) {
        return Namespace.map(all.leader(namespace.add(name)), this::remove);
    }

    @Override
    public Observation observe(Bytes name, Observer observer) {
        return all.observe(namespace.add(name), new Observer() {
            @Override
            public void onLeader(LeaderResponse response) {
                observer.onLeader(remove(response));
            }

            @Override
            public void onEnd(Throwable cause) {
                observer.onEnd(cause);
            }
        });
    }

    @Override
    public CompletableFuture<ResignResponse> resign(Leader leader) {
        return all.resign(renamed(leader, namespace::add));
    }

    private LeaderResponse remove(LeaderResponse response) {
        return new LeaderResponse(response.header(), namespace.strip(response.kv()));
    }

    private static Leader renamed(Leader leader, UnaryOperator<Bytes> change) {
        return new Leader(change.apply(leader.name()), change.apply(leader.key()), leader.revision(), leader.lease());
    }
}
