/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.MemberListResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apiguardian.api.API;

/**
 * Lists and changes the members of the cluster.
 *
 * <p>Methods return at once and do not throw. The returned futures fail with
 * {@link dev.quorate.api.error.EtcdException} for expected outcomes. For an application, they complete on an executor.
 * For a transport, they complete on a thread of the member, where a callback must not block. Thread-safe.
 */
@API(status = API.Status.STABLE)
public interface Cluster {
    /**
     * Lists the members.
     *
     * @param linearizable whether the list must be linearizable; if false, the member answers from its own state
     */
    CompletableFuture<MemberListResponse> memberList(boolean linearizable);

    /**
     * Adds a member. The new member may be started once the future has completed.
     *
     * @param peerUrls URLs on which the new member listens for its peers
     * @param learner whether the member joins as a learner
     * @return the response. Fails with {@code MEMBER_BAD_URLS}, {@code PEER_URL_EXIST}, {@code TOO_MANY_LEARNERS}, and
     *     with {@code MEMBER_NOT_ENOUGH_STARTED} or {@code UNHEALTHY} if the cluster could lose its quorum
     */
    CompletableFuture<MemberAddResponse> memberAdd(List<String> peerUrls, boolean learner);

    /**
     * Removes a member. The removed member stops by itself, and its id cannot be used again.
     *
     * @param id member id, unsigned
     * @return the remaining members. Fails with {@code MEMBER_NOT_FOUND}, and with {@code MEMBER_NOT_ENOUGH_STARTED} or
     *     {@code UNHEALTHY} if the cluster could lose its quorum
     */
    CompletableFuture<MemberListResponse> memberRemove(long id);

    /**
     * Returns whether a member was removed. Cheap.
     *
     * @param id member id, unsigned
     * @return false if there is such a member, if there never was one, or if a proxy cannot know
     */
    default boolean isRemoved(long id) {
        return false;
    }

    /**
     * Replaces the peer URLs of a member. As in etcd, the syntax of the URLs is not checked.
     *
     * @param id member id, unsigned
     * @return the members. Fails with {@code MEMBER_NOT_FOUND}, {@code PEER_URL_EXIST}
     */
    CompletableFuture<MemberListResponse> memberUpdate(long id, List<String> peerUrls);

    /**
     * Promotes a learner to a voting member. Followers forward the request to the leader.
     *
     * @param id member id, unsigned
     * @return the members. Fails with {@code MEMBER_NOT_FOUND}, {@code MEMBER_NOT_LEARNER},
     *     {@code MEMBER_NOT_ENOUGH_STARTED}, and with {@code LEARNER_NOT_READY} if the learner is too far behind the
     *     leader
     */
    CompletableFuture<MemberListResponse> memberPromote(long id);
}
