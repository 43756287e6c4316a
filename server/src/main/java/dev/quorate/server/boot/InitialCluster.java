/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.boot;

import java.util.List;
import java.util.SortedMap;
import org.apiguardian.api.API;

/**
 * Names and peer URLs of the members of a new cluster, for a {@link MemberConfig}.
 *
 * @deprecated use {@link dev.quorate.server.config.InitialCluster}
 */
@Deprecated
@API(status = API.Status.DEPRECATED)
public record InitialCluster(SortedMap<String, List<String>> members) {
    /** Copies and sorts the URLs. */
    public InitialCluster {
        members = new dev.quorate.server.config.InitialCluster(members).members();
    }

    /** Parses the value of {@code --initial-cluster}. */
    public static InitialCluster parse(String text) {
        return new InitialCluster(
                dev.quorate.server.config.InitialCluster.parse(text).members());
    }

    dev.quorate.server.config.InitialCluster grouped() {
        return new dev.quorate.server.config.InitialCluster(members);
    }

    @Override
    public String toString() {
        return grouped().toString();
    }
}
