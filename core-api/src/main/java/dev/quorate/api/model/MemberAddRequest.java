/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Request to add a member to the cluster.
 *
 * @param peerUrls URLs on which the new member listens for its peers
 * @param learner whether the member joins as a learner
 */
@API(status = API.Status.STABLE)
public record MemberAddRequest(List<String> peerUrls, boolean learner) {
    /** Copies the list. */
    public MemberAddRequest {
        peerUrls = List.copyOf(peerUrls);
    }
}
