/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Member of the cluster.
 *
 * @param id member id, unsigned
 * @param name member name; empty until the member has started
 * @param peerUrls URLs for other members
 * @param clientUrls URLs for clients; empty until the member has started
 * @param learner whether the member is a learner
 */
@API(status = API.Status.STABLE)
public record Member(long id, String name, List<String> peerUrls, List<String> clientUrls, boolean learner) {
    /** Copies the lists. */
    public Member {
        peerUrls = List.copyOf(peerUrls);
        clientUrls = List.copyOf(clientUrls);
    }
}
