/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.decision;

import dev.quorate.api.model.Member;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.autopilot.state.Survey;
import dev.quorate.server.timeline.Position;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/** Decides which remedy an instance advises while it waits for the seeds. */
@API(status = API.Status.INTERNAL)
public enum WaitDecision {
    /** The wait may end by itself. */
    NO_ADVICE,
    SPLIT_BRAIN,
    /** Some seeds do not answer, and this instance has no data. */
    START_SEEDS,
    /** Some seeds do not answer, and this instance has data from which the cluster could be recovered. */
    START_SEEDS_OR_RECOVER,
    /** No seed is a member, but a removed one still has data. */
    ONLY_REMOVED_SEEDS,
    /** A majority of the seeds has lost its data, and the remaining seeds have not received any. */
    NOTHING_RECEIVED,
    MAJORITY_LOST,
    /** This is the only seed, and the other voters of its cluster are missing. */
    ONLY_SEED;

    public static WaitDecision of(Report own, InitialCluster seeds, Survey survey) {
        Instance self = own.instance();
        if (survey.answers().values().stream().anyMatch(own::isSplitFrom)) {
            return SPLIT_BRAIN;
        } else if (!survey.silences().isEmpty()) {
            return self.hasData() ? START_SEEDS_OR_RECOVER : START_SEEDS;
        } else if (!survey.isComplete()) {
            return NO_ADVICE;
        }
        List<Report> all = withOwn(own, survey).toList();
        List<Instance> allSeeds = all.stream()
                .map(Report::instance)
                .filter(one -> one.isSeedOf(seeds))
                .toList();
        List<Instance> members =
                allSeeds.stream().filter(seed -> seed.stage() == Stage.MEMBER).toList();
        if (members.isEmpty() && allSeeds.stream().anyMatch(Instance::hasData)) {
            return ONLY_REMOVED_SEEDS;
        } else if (!members.isEmpty()
                && survey.withLeader().findAny().isEmpty()
                && !hasMajority(members, seeds)
                && !mayElect(members)) {
            return all.stream().allMatch(WaitDecision::hasReceivedNothing) ? NOTHING_RECEIVED : MAJORITY_LOST;
        }
        return survey.answers().isEmpty() && self.hasData() ? ONLY_SEED : NO_ADVICE;
    }

    /** Returns whether a majority of the seeds votes in one cluster. */
    private static boolean hasMajority(List<Instance> members, InitialCluster seeds) {
        Map<Long, Long> voters = members.stream()
                .filter(Instance::votes)
                .collect(Collectors.groupingBy(Instance::clusterId, Collectors.counting()));
        return voters.values().stream()
                .anyMatch(count -> count > seeds.members().size() / 2);
    }

    /**
     * Returns whether the members need no further seed for a quorum, as while a store grows: each finds a majority of
     * the voters that it knows. A member that has not opened its log yet may list none, which proves no loss.
     */
    private static boolean mayElect(List<Instance> members) {
        List<Instance> informed =
                members.stream().filter(one -> !one.members().isEmpty()).toList();
        return informed.isEmpty()
                ? members.stream().anyMatch(one -> one.lineage().end() == null)
                : informed.stream().allMatch(one -> findsQuorum(one, members));
    }

    private static boolean findsQuorum(Instance one, List<Instance> present) {
        List<Long> voters = one.members().stream()
                .filter(row -> !row.learner())
                .map(Member::id)
                .toList();
        long found = present.stream()
                .filter(other -> other.clusterId() == one.clusterId() && voters.contains(other.id()))
                .count();
        return found > voters.size() / 2;
    }

    private static boolean hasReceivedNothing(Report one) {
        return !one.instance().hasData() || Position.START.equals(one.latestEnd());
    }

    /**
     * Returns whether to advise another check of corrupt data: no seed has a leader, and a seed's data has failed its
     * last check. A restart checks that data again, and may find it intact.
     */
    public static boolean advisesCheck(Report own, Survey survey) {
        return survey.withLeader().findAny().isEmpty()
                && withOwn(own, survey).anyMatch(one -> one.instance().isMarkedCorrupt() && one.latestEnd() == null);
    }

    private static Stream<Report> withOwn(Report own, Survey survey) {
        return Stream.concat(survey.answers().values().stream(), Stream.of(own));
    }
}
