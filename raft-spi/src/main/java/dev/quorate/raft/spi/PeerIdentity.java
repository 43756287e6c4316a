/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Identity that this member presents to other members. Members of another cluster or of an incompatible version reject
 * it.
 *
 * @param memberId id of this member, unsigned
 * @param clusterId id of its cluster, unsigned
 * @param advertisedUrls addresses at which other members reach this one
 * @param version version of this server, such as {@code 3.7.1}
 * @param minClusterVersion oldest cluster version that this server supports, such as {@code 3.0.0}
 */
@API(status = API.Status.STABLE)
public record PeerIdentity(
        long memberId, long clusterId, List<String> advertisedUrls, String version, String minClusterVersion) {
    /** Copies the list. */
    public PeerIdentity {
        advertisedUrls = List.copyOf(advertisedUrls);
    }
}
