/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.decision;

import dev.quorate.api.model.Member;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.autopilot.state.Repair.Step;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.raft.SurvivorLog;
import dev.quorate.server.timeline.Lineage;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an instance keeps its member id after its peer URLs have changed, or a checksum has failed.
 *
 * <p>Raft relies on each member to remember its votes and log entries. An instance that cannot guarantee this gives up
 * its member id. That changes only its record, and leaves its data in place.
 */
@API(status = API.Status.INTERNAL)
public enum IdentityDecision {
    /** The instance goes on with its id. */
    KEEP,
    /** The instance draws a new id, and asks to join. */
    GIVE_UP,
    /**
     * The instance exits, and changes nothing. If its peer URLs have changed, {@code quoratectl recover} can still use
     * its data.
     */
    STOP;

    /**
     * Decides for an instance that starts with other peer URLs than its record has. Unless the cluster knows of that
     * change, the directory may be a copy whose original still runs.
     *
     * @param urls the new peer URLs
     * @param mayVote whether it is a seed, or {@linkplain #mayVote may be a voter} although it is not listed
     * @param inLog its peer URLs according to its own log
     * @param atPeers its row in the member list of each peer that has answered
     */
    public static IdentityDecision afterMove(
            Instance old, List<String> urls, boolean mayVote, List<String> inLog, List<Member> atPeers) {
        if (old.stage() == Stage.EMPTY || old.stage() == Stage.REJOINING) {
            return GIVE_UP;
        } else if (areSame(inLog, urls) || atPeers.stream().anyMatch(row -> areSame(row.peerUrls(), urls))) {
            return KEEP;
        }
        // If only the scheme differs, the cluster is moving to https. No learner can join until that is finished.
        boolean movesToHttps =
                !atPeers.isEmpty() && areSame(withoutSchemes(old.self().peerUrls()), withoutSchemes(urls));
        return mayVote || movesToHttps ? STOP : GIVE_UP;
    }

    /**
     * Returns whether a quorum may depend on an instance, whatever its settings say now. Its log alone cannot rule that
     * out: the log may lack its promotion or the entries that add the founders, or end with an uncommitted removal.
     */
    public static boolean mayVote(Instance old, @Nullable SurvivorLog log, List<Member> atPeers) {
        return old.votes()
                || (!old.agreedSeeds().isEmpty() && old.isSeedOf(InitialCluster.parse(old.agreedSeeds())))
                || (log != null && isVoterIn(log, old.id()))
                || atPeers.stream().anyMatch(row -> !row.learner());
    }

    /** Returns whether a member is a voter with the uncommitted entries of a log, or without them. */
    public static boolean isVoterIn(SurvivorLog log, long id) {
        return log.membersAt(log.commitIndex()).voters().contains(id)
                || log.membersAt(log.lastIndex()).voters().contains(id);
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
     * Decides for an instance that {@link #afterMove} has stopped, once it has asked the seeds. If its cluster has
     * removed it, or was recovered without it, then its id is of no use at any address.
     */
    public static IdentityDecision afterAsking(Instance old, Survey survey) {
        boolean recovered = survey.instances()
                .anyMatch(seed -> seed.clusterId() != old.clusterId()
                        && seed.lineage().forkFrom(old.lineage()).isPresent());
        return recovered || survey.reportsRemoval() ? GIVE_UP : STOP;
    }

    /**
     * Returns whether a seed takes its former id back, after a full check has found that the data which was marked as
     * corrupt is intact.
     *
     * <p>For Raft, taking the id back is an ordinary restart. But an operator may meanwhile have recovered the cluster
     * from another seed, and returning seeds must not form a second quorum beside that cluster. So every other seed has
     * to answer, and has to show that it was not recovered. An empty seed cannot show that, since it may have been
     * recovered and then wiped. In any doubt, the decision is left to {@code quoratectl recover}. If the cluster has a
     * leader, the seed is replaced as usual.
     *
     * @param callers the latest request of each instance that has called recently
     */
    public static boolean takesIdBack(Instance own, InitialCluster seeds, Survey survey, List<Report> callers) {
        Instance former = own.former();
        return former != null
                && own.isSeedOf(seeds)
                && areSame(former.self().peerUrls(), own.self().peerUrls())
                && survey.isComplete()
                && survey.instances().allMatch(seed -> stillBelongsTo(former, seed))
                && Stream.concat(survey.answers().values().stream(), callers.stream())
                        .noneMatch(other -> other.status().hasLeader()
                                || other.status().forcing()
                                || other.instance()
                                        .lineage()
                                        .forkFrom(own.lineage())
                                        .isPresent());
    }

    /** Returns whether a seed has data of a member's cluster, and does not know of that member's removal. */
    private static boolean stillBelongsTo(Instance member, Instance seed) {
        return seed.hasData()
                && seed.clusterId() == member.clusterId()
                && (seed.stage() != Stage.MEMBER || seed.lists(member.id()));
    }

    /**
     * Returns the lineage of an instance that has no record. If it was interrupted after it had set its data aside, it
     * takes the lineage of that data. It must not report that it is empty, since that could allow a bootstrap.
     */
    public static Lineage withoutRecord(Collection<Instance> copies) {
        // A rejoining instance gives up its id before it sets its data aside, so such a copy is not in the stage
        // MEMBER. A copy in that stage was only moved away to make room for an export, and is used only if there is no
        // other.
        boolean onlyMembers = copies.stream().allMatch(copy -> copy.stage() == Stage.MEMBER);
        return copies.stream()
                .filter(copy -> onlyMembers || copy.stage() != Stage.MEMBER)
                .map(Instance::lineage)
                .filter(lineage -> lineage.clusterId() != 0)
                .max(Comparator.comparingInt(lineage -> lineage.forks().size()))
                .orElse(Lineage.of(0));
    }

    /** Returns the export among the copies of an instance that has no lineage. A bootstrap must include its data. */
    public static Repair exportAmong(Collection<Instance> copies) {
        return copies.stream()
                .map(Instance::repair)
                .filter(repair -> repair.step() == Step.EXPORTED)
                .max(Comparator.comparingLong(repair -> repair.file().revision()))
                .orElse(Repair.NONE);
    }

    /** Compares two lists of URLs, in any order. */
    public static boolean areSame(List<String> urls, List<String> others) {
        return Set.copyOf(urls).equals(Set.copyOf(others));
    }

    private static List<String> withoutSchemes(List<String> urls) {
        return urls.stream().map(url -> url.substring(url.indexOf(':'))).toList();
    }
}
