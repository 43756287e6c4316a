/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.state;

import dev.quorate.membership.MemberIds;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * The settings by which an operator tells clusters apart. They outlive a timeline. Immutable.
 *
 * @param tokenHash hash of {@code initial-cluster-token}
 * @param peerUrls of the seeds; without the autopilot, of the voters
 */
@API(status = API.Status.INTERNAL)
public record BackupOwner(long tokenHash, Set<String> peerUrls) {
    /** The owner of segments that release 0.0.6 has written without a record. */
    public static final BackupOwner UNKNOWN = new BackupOwner(0, Set.of());

    public static BackupOwner of(String token, Collection<String> peerUrls) {
        return new BackupOwner(MemberIds.ofMember(List.of(), token), Set.copyOf(peerUrls));
    }

    public static BackupOwner ofSeeds(MemberConfig config) {
        return of(
                config.get(Flags.INITIAL_CLUSTER_TOKEN),
                config.seeds().members().values().stream().flatMap(List::stream).toList());
    }

    /** Returns whether one of some peer URLs is that of a seed, whatever its scheme. */
    public boolean sharesAddress(Collection<String> urls) {
        return addresses(urls).stream().anyMatch(addresses(peerUrls)::contains);
    }

    /** Returns whether token and addresses match. One cluster may have fewer voters, as after a recovery. */
    public boolean matches(BackupOwner other) {
        Set<String> own = addresses(peerUrls);
        Set<String> theirs = addresses(other.peerUrls);
        return tokenHash == other.tokenHash && (own.containsAll(theirs) || theirs.containsAll(own));
    }

    private static Set<String> addresses(Collection<String> urls) {
        return urls.stream().map(url -> url.substring(url.indexOf(':') + 1)).collect(Collectors.toSet());
    }
}
