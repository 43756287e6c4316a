/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CampaignResponse;
import dev.quorate.api.model.Leader;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.ProclaimResponse;
import dev.quorate.api.model.ResignResponse;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * Leader elections that are represented by keys with a lease. Cancelling the future of a pending campaign removes it
 * from the queue.
 *
 * <p>These are etcd's RPCs. <b>Applications should use {@code Quorate.lead} of {@code quorate-library}</b>, because:
 *
 * <ul>
 *   <li>Nothing renews the lease, and the leader is not notified when it expires.
 *   <li>At etcd, a campaign succeeds even if its lease has ended while it waited, so two can succeed at once.
 *   <li>Campaigns with the same lease share one key, so they do not exclude each other.
 * </ul>
 *
 * <p>Methods return at once and do not throw. The returned futures fail with
 * {@link dev.quorate.api.error.EtcdException} for expected outcomes. For an application, they complete on an executor.
 * For a transport, they complete on a thread of the member, where a callback must not block. Thread-safe.
 */
@API(status = API.Status.STABLE)
public interface Elections {
    /**
     * Campaigns in an election. Waits until all earlier candidates have left it.
     *
     * @param lease lease that bounds the leadership; 0 grants one with a TTL of 60 seconds, which is not renewed
     * @param value value to publish as leader
     * @return the response, once elected. Fails with {@code ELECTION_NOT_LEADER} if its key was deleted meanwhile
     */
    CompletableFuture<CampaignResponse> campaign(Bytes name, long lease, Bytes value);

    /**
     * Replaces the published value of the leader.
     *
     * @param leader leadership from {@link CampaignResponse#leader()}
     * @return the response. Fails with {@code ELECTION_NOT_LEADER} if the leadership was lost
     */
    CompletableFuture<ProclaimResponse> proclaim(Leader leader, Bytes value);

    /**
     * Returns the current leader.
     *
     * @param name election name
     * @return the response. Fails with {@code ELECTION_NO_LEADER} if there is none
     */
    CompletableFuture<LeaderResponse> leader(Bytes name);

    /**
     * Reports the current leader and each later change of leader or value.
     *
     * <p>The same leader can be reported twice, if its campaign is retried on another member or after a restart.
     *
     * @param name election name
     * @param observer receives the leaders
     * @return handle to end the observation
     */
    Observation observe(Bytes name, Observer observer);

    /**
     * Gives up a leadership.
     *
     * @param leader leadership from {@link CampaignResponse#leader()}
     */
    CompletableFuture<ResignResponse> resign(Leader leader);

    /**
     * Receives the leaders of an election. Its methods are called one at a time; those of a transport must not block.
     */
    interface Observer {
        /** Called when the leader or its value has changed. */
        void onLeader(LeaderResponse response);

        /**
         * Called when the observation has failed. No call follows.
         *
         * @param cause the failure
         */
        void onEnd(Throwable cause);
    }

    /** Handle of an active observation. */
    interface Observation {
        /** Ends the observation. The observer is not called afterwards. */
        void cancel();
    }
}
