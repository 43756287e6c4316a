/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.autopilot.decision;

import dev.quorate.server.autopilot.state.History;
import dev.quorate.server.autopilot.state.Instance;
import dev.quorate.server.autopilot.state.Instance.Stage;
import dev.quorate.server.autopilot.state.Repair.Step;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.apiguardian.api.API;

/**
 * Decides whether an instance keeps its member id after its peer URLs have changed, or a checksum has failed.
 *
 * <p>A member id stands for the votes and entries in one directory. An instance that cannot vouch for them gives the id
 * up. That changes only its record, and leaves its data in place.
 */
@API(status = API.Status.INTERNAL)
public enum IdentityDecision {
    /** The instance goes on with its id. */
    KEEP,
    /** The instance draws a new id, and asks to join. */
    GIVE_UP,
    /** The instance exits, and changes nothing. */
    STOP;

    /**
     * Decides for an instance that starts with other peer URLs than its record has. Unless the cluster knows of that
     * change, the directory may be a copy whose original still runs.
     *
     * @param urls the new peer URLs
     * @param inLog its peer URLs according to its own log
     * @param atPeers its peer URLs according to each peer that has answered
     */
    public static IdentityDecision afterMove(
            Instance old, List<String> urls, boolean isSeed, List<String> inLog, List<List<String>> atPeers) {
        if (old.stage() == Stage.EMPTY || old.stage() == Stage.REJOINING) {
            return GIVE_UP;
        } else if (areSame(inLog, urls) || atPeers.stream().anyMatch(known -> areSame(known, urls))) {
            return KEEP;
        }
        // If only the scheme differs, the cluster is moving to https. No learner can join until that is finished.
        boolean movesToHttps =
                !atPeers.isEmpty() && areSame(withoutSchemes(old.self().peerUrls()), withoutSchemes(urls));
        return isSeed || movesToHttps ? STOP : GIVE_UP;
    }

    /**
     * Decides for an instance whose data has failed a checksum. With {@code KEEP}, it fails as it would without the
     * autopilot.
     *
     * @param hasOtherSeed whether another seed exists, from which it could get the data again
     * @param hasCorruptCopy whether it still keeps a copy from an earlier corruption, which suggests a bad disk
     */
    public static IdentityDecision afterChecksumFailure(Instance own, boolean hasOtherSeed, boolean hasCorruptCopy) {
        if (!own.hasData() || own.repair().step() == Step.RESTORE || own.isMarkedCorrupt() || !hasOtherSeed) {
            return KEEP;
        }
        return hasCorruptCopy ? STOP : GIVE_UP;
    }

    /**
     * Returns the history of an instance that has no record. If it was interrupted after it had set its data aside, it
     * takes the history of that data, so that it never answers "empty".
     */
    public static History withoutRecord(Collection<Instance> copies) {
        return copies.stream()
                .map(Instance::history)
                .filter(history -> history.clusterId() != 0)
                .max(Comparator.comparingInt(history -> history.forks().size()))
                .orElse(History.of(0));
    }

    /** Compares two lists of URLs, in any order. */
    public static boolean areSame(List<String> urls, List<String> others) {
        return Set.copyOf(urls).equals(Set.copyOf(others));
    }

    private static List<String> withoutSchemes(List<String> urls) {
        return urls.stream().map(url -> url.substring(url.indexOf(':'))).toList();
    }
}
