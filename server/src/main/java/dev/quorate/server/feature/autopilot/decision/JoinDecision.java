/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.autopilot.decision;

import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Survey;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Decides when an instance bootstraps a cluster, joins one, or leaves its own (ADR 0041).
 *
 * <p>A cluster is bootstrapped only by {@link Action#FOUND}. That needs every seed to be empty, not only a majority, so
 * a single seed with data prevents a second cluster.
 *
 * <p>Old data is set aside only by {@link Action#JOIN}, {@link Action#FOUND} and {@link Action#FOLLOW}. With the last
 * two, any old data has already been exported to a snapshot. No action here deletes anything.
 *
 * @param own the record of this instance, with the end of its log if a seed reports a recovery
 * @param survey the answers of this round
 */
@API(status = API.Status.INTERNAL)
public record JoinDecision(Instance own, InitialCluster seeds, Survey survey) {
    /** What an instance does next. */
    public enum Action {
        /** It asks the seeds again later. */
        WAIT,
        /** It exits, since the seeds have the data of unrelated clusters. */
        STOP,
        /** It gives up its id, since its cluster has removed that id. */
        LEAVE_AS_REMOVED,
        /** It gives up its id, since a recovery of its cluster has a leader and all of its writes. */
        LEAVE_FOR_RECOVERY,
        /** It draws the id of a new cluster, and stores all seeds as the founders. */
        FOUND,
        /** It stores the new cluster that another founder reports. */
        FOLLOW,
        /** It starts Raft as a founder. */
        START,
        /** It sets its old data aside, and starts Raft as the learner that a leader has added. */
        JOIN
    }

    /**
     * The decision of one round.
     *
     * @param seed the instance whose cluster this one enters; null unless the action is FOLLOW or JOIN
     */
    public record Result(Action action, @Nullable Instance seed) {}

    /**
     * What an instance remembers of earlier rounds.
     *
     * @param emptyIds the ids of the other seeds in the last round in which all seeds were empty
     * @param confirmed the names of the founders that can no longer answer that they are empty
     */
    public record Memory(List<Long> emptyIds, Set<String> confirmed) {
        public static final Memory NONE = new Memory(List.of(), Set.of());
    }

    /**
     * Decides for an instance that has not started Raft, and is not a member.
     *
     * @param hasListened whether its peer port has been open long enough for each running learner to call
     * @param toldFounderEmpty whether the first seed has called this instance during this round, and was empty at that
     *     time
     */
    public Result next(Memory memory, BootstrapDecision bootstrap, boolean hasListened, boolean toldFounderEmpty) {
        if (!survey.inUnrelatedClusters(own).isEmpty()) {
            return only(Action.STOP);
        } else if (departure() != Action.WAIT) {
            return only(departure());
        } else if (own.stage() == Stage.FOUNDING) {
            return only(isFoundingConfirmed(memory) ? Action.START : Action.WAIT);
        }
        Instance listing = survey.instances()
                .filter(seed -> seed.lists(own.id()) && mayJoin(seed))
                .findFirst()
                .orElse(null);
        if (listing == null) {
            return only(mayFound(memory, bootstrap, hasListened) ? Action.FOUND : Action.WAIT);
        } else if (listing.stage() != Stage.FOUNDING) {
            return new Result(Action.JOIN, listing);
        }
        // The first seed has called as an empty instance, so it may have been wiped after it founded the listed
        // cluster. It may now found another cluster, relying on this instance's answer that it is empty. Following the
        // earlier founding would make that answer false, so wait for the next round.
        return toldFounderEmpty ? only(Action.WAIT) : new Result(Action.FOLLOW, listing);
    }

    /** Returns the action by which an instance leaves its cluster, or {@code WAIT} if it stays. */
    public Action departure() {
        if (survey.reportsRemoval()) {
            return Action.LEAVE_AS_REMOVED;
        }
        boolean superseded = own.stage() == Stage.MEMBER
                && survey.withLeader().anyMatch(seed -> seed.clusterId() != own.clusterId() && mayJoin(seed));
        return superseded ? Action.LEAVE_FOR_RECOVERY : Action.WAIT;
    }

    /**
     * Decides for a running member that has no leader.
     *
     * @param settled whether it has had no leader for several election timeouts. Until then, the seeds may just be
     *     electing a leader, and one seed that has another cluster's data must not make them exit
     */
    public Action withoutLeader(boolean settled) {
        Action departure = departure();
        if (departure == Action.LEAVE_AS_REMOVED || (settled && departure == Action.LEAVE_FOR_RECOVERY)) {
            return departure;
        }
        return settled && !survey.inUnrelatedClusters(own).isEmpty() ? Action.STOP : Action.WAIT;
    }

    /** Adds this round to the memory. */
    public Memory remember(Memory earlier) {
        return new Memory(survey.areAllEmpty(own) ? otherIds() : earlier.emptyIds(), confirmed(earlier));
    }

    /**
     * Returns whether this instance may found a cluster, which only the first seed by name does. It needs two rounds in
     * which all seeds were empty and had the same ids. That proves that all were empty at one moment between the
     * rounds, so no seed still holds an earlier founding.
     */
    private boolean mayFound(Memory memory, BootstrapDecision bootstrap, boolean hasListened) {
        return seeds.members().firstKey().equals(own.name())
                && survey.areAllEmpty(own)
                && otherIds().equals(memory.emptyIds())
                && hasListened
                && bootstrap.isAllowed();
    }

    /**
     * A founder starts Raft only when no other founder can answer "empty" any more. Otherwise the started founders
     * could acknowledge writes and then be wiped. Together with a slow founder that is still empty, they would then
     * bootstrap a second cluster.
     */
    private boolean isFoundingConfirmed(Memory memory) {
        return confirmed(memory).size() >= own.members().size() - 1
                || survey.instances().anyMatch(seed -> seed.stage() == Stage.MEMBER);
    }

    /**
     * Returns the founders that can no longer report as empty under their founding id: each has stored the new cluster,
     * or has lost its directory and answers with another id.
     */
    private Set<String> confirmed(Memory earlier) {
        Set<String> names = new HashSet<>(earlier.confirmed());
        if (own.stage() == Stage.FOUNDING) {
            survey.instances()
                    .filter(seed -> seed.clusterId() == own.clusterId() || !own.lists(seed.id()))
                    .forEach(seed -> names.add(seed.name()));
        }
        return names;
    }

    /**
     * An instance with data enters the cluster of a seed only if that cluster has all of its writes. It does not enter
     * another cluster while its own has a leader.
     */
    private boolean mayJoin(Instance seed) {
        if (own.clusterId() == 0) {
            return true;
        }
        boolean hasAllWrites = survey.instances()
                .filter(one -> one.clusterId() == seed.clusterId())
                .allMatch(one -> one.lineage().contains(own.lineage()));
        boolean leavesLeader = own.clusterId() != seed.clusterId()
                && survey.withLeader().anyMatch(one -> one.clusterId() == own.clusterId());
        return hasAllWrites && !leavesLeader;
    }

    private List<Long> otherIds() {
        return survey.instances().map(Instance::id).toList();
    }

    private static Result only(Action action) {
        return new Result(action, null);
    }
}
