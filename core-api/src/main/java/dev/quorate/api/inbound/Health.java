/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.inbound;

import dev.quorate.api.problem.Problem;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apiguardian.api.API;

/** Health of a member, for supervisors and dashboards. Thread-safe. */
@API(status = API.Status.STABLE)
public interface Health {
    /**
     * Result of a check.
     *
     * @param name name of the check as in etcd: {@code serializable_read}, {@code linearizable_read},
     *     {@code data_corruption}, {@code non_learner}
     * @param failure reason of the failure; empty if the check passed
     */
    record Check(String name, String failure) {}

    /** Liveness checks: the process works. */
    List<String> LIVE = List.of("serializable_read");

    /** Readiness checks: the member can serve requests. */
    List<String> READY = List.of("data_corruption", "serializable_read", "linearizable_read", "non_learner");

    /** Check that passes while authentication is enabled. etcd lacks it, so readiness includes it only on request. */
    String AUTHENTICATION = "authentication";

    /**
     * Runs one check.
     *
     * @param name an element of {@link #LIVE} or {@link #READY}, or {@link #AUTHENTICATION}
     * @throws IllegalArgumentException if the name is unknown
     */
    CompletableFuture<Check> check(String name);

    /**
     * Runs the checks of {@code /health}: alarms, stalled workers, leader, and a read.
     *
     * @param serializable whether the read is serializable; otherwise it is linearizable
     * @param excludedAlarms names of alarms to ignore, such as {@code NOSPACE}
     * @return empty if the member is healthy; otherwise the reason with the text of etcd
     */
    CompletableFuture<String> health(boolean serializable, Set<String> excludedAlarms);

    /**
     * Returns the threads of the member that make no progress. While there are any, the member is neither live nor
     * ready, and checks may never complete. Cheap.
     *
     * @return names of the threads, such as {@code raft_log}, {@code watch_dispatcher} or {@code event_loop_1}
     */
    default List<String> stalledWorkers() {
        return List.of();
    }

    /**
     * Returns the current and the recent problems of this member, the current ones first. They have no details; see
     * {@link Services#problems}. Needs no quorum, but may wait for the disk.
     */
    default List<Problem> problems() {
        return List.of();
    }

    /**
     * Returns whether this member knows a leader. Cheap.
     *
     * @return true if it does
     */
    boolean hasLeader();

    /** Returns the time since this member has learned of its current leader; empty if that time is not known. */
    default Optional<Duration> leaderUptime() {
        return Optional.empty();
    }

    /** Returns whether this member is a learner. A learner serves only few requests. Cheap. */
    boolean isLearner();

    /**
     * Registers a callback for the loss of the leader. It is called whenever this member has known no leader for three
     * election timeouts, and again until there is a leader.
     *
     * @param then callback; runs on a thread of the member and must not block
     * @return removes the callback
     */
    Runnable whenLeaderLost(Runnable then);

    /**
     * Registers a listener for whether clients should send requests to this member. They should not while it is
     * outvoted, or, with the feature gate {@code StopGRPCServiceOnDefrag}, during a defragmentation.
     *
     * @param listener called at once with the current state, and then after each change; runs on a thread of the member
     *     and must not block
     */
    default void whenServingChanges(Consumer<Boolean> listener) {
        listener.accept(true);
    }

    /**
     * Returns the cluster version.
     *
     * @return version such as {@code 3.7.0}; {@code not_decided} until the members have agreed on one
     */
    String clusterVersion();

    /**
     * Returns the version of the storage schema.
     *
     * @return version such as {@code 3.7.0}; empty if the store has none yet
     */
    String storageVersion();

    /**
     * Registers a listener for a final stop of an embedded store that a new process may overcome. It receives the
     * reason, at once if the store has stopped already.
     */
    @API(status = API.Status.INTERNAL)
    default void whenNewProcessIsNeeded(Consumer<String> listener) {}

    /** Returns why this instance cannot use its database; empty if it can, or has none. */
    @API(status = API.Status.INTERNAL)
    default Optional<String> databaseFault() {
        return Optional.empty();
    }
}
