/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import dev.quorate.api.discovery.DiscoverySettings;
import java.util.Optional;
import org.apiguardian.api.API;

/**
 * Bootstrap of a member and checks of membership changes.
 *
 * <p>A member whose data directory holds a log takes its identity from there and ignores the first three components.
 * Immutable.
 *
 * @param initialMembers members of the initial cluster, including this one; a single-member cluster if empty
 * @param initialState whether to create the cluster or to join an existing one
 * @param token distinguishes clusters with the same peer URLs; member ids depend on it
 * @param forceNew whether to remove all other members at the start and to continue as a single-member cluster; skipped
 *     if the last startup had it too
 * @param strictReconfigCheck whether to reject membership changes that could cost the quorum
 * @param learnersMax maximum number of learners
 * @param discovery how to find the initial members, in place of {@code initialMembers}
 * @param autopilot care of membership and space without an operator
 */
@API(status = API.Status.STABLE)
// More than seven components: one per flag or group of flags
public record ClusterConfig(
        Optional<InitialCluster> initialMembers,
        State initialState,
        String token,
        boolean forceNew,
        boolean strictReconfigCheck,
        int learnersMax,
        DiscoverySettings discovery,
        AutopilotConfig autopilot) {
    /** Defaults of etcd. */
    public static final ClusterConfig DEFAULTS =
            new ClusterConfig(Optional.empty(), State.NEW, "etcd-cluster", false, true, 1, DiscoverySettings.NONE);

    /** Creates settings without the autopilot. */
    public ClusterConfig(
            Optional<InitialCluster> initialMembers,
            State initialState,
            String token,
            boolean forceNew,
            boolean strictReconfigCheck,
            int learnersMax,
            DiscoverySettings discovery) {
        this(
                initialMembers,
                initialState,
                token,
                forceNew,
                strictReconfigCheck,
                learnersMax,
                discovery,
                AutopilotConfig.DEFAULTS);
    }

    /** State of the initial cluster. */
    public enum State {
        /** All members start together and create the cluster. */
        NEW,
        /** The cluster exists, and this member was added to it. */
        EXISTING
    }

    /**
     * Returns a copy with another value of {@link #initialMembers}.
     *
     * @param value members of the initial cluster, including this one; a single-member cluster if empty
     */
    public ClusterConfig withInitialMembers(Optional<InitialCluster> value) {
        return new ClusterConfig(
                value, initialState, token, forceNew, strictReconfigCheck, learnersMax, discovery, autopilot);
    }

    /**
     * Returns a copy with another value of {@link #initialState}.
     *
     * @param value whether to create the cluster or to join an existing one
     */
    public ClusterConfig withInitialState(State value) {
        return new ClusterConfig(
                initialMembers, value, token, forceNew, strictReconfigCheck, learnersMax, discovery, autopilot);
    }

    /**
     * Returns a copy with another value of {@link #token}.
     *
     * @param value distinguishes clusters with the same peer URLs; member ids depend on it
     */
    public ClusterConfig withToken(String value) {
        return new ClusterConfig(
                initialMembers, initialState, value, forceNew, strictReconfigCheck, learnersMax, discovery, autopilot);
    }

    /**
     * Returns a copy with another value of {@link #forceNew}.
     *
     * @param value whether to remove all other members at the start and to continue as a single-member cluster
     */
    public ClusterConfig withForceNew(boolean value) {
        return new ClusterConfig(
                initialMembers, initialState, token, value, strictReconfigCheck, learnersMax, discovery, autopilot);
    }

    /**
     * Returns a copy with another value of {@link #strictReconfigCheck}.
     *
     * @param value whether to reject membership changes that could cost the quorum
     */
    public ClusterConfig withStrictReconfigCheck(boolean value) {
        return new ClusterConfig(
                initialMembers, initialState, token, forceNew, value, learnersMax, discovery, autopilot);
    }

    /**
     * Returns a copy with another value of {@link #learnersMax}, which also limits the autopilot.
     *
     * @param value maximum number of learners
     */
    public ClusterConfig withLearnersMax(int value) {
        return new ClusterConfig(
                initialMembers,
                initialState,
                token,
                forceNew,
                strictReconfigCheck,
                value,
                discovery,
                autopilot.withLearnersMax(value));
    }

    /**
     * Returns a copy with another value of {@link #discovery}.
     *
     * @param value how to find the initial members
     */
    public ClusterConfig withDiscovery(DiscoverySettings value) {
        return new ClusterConfig(
                initialMembers, initialState, token, forceNew, strictReconfigCheck, learnersMax, value, autopilot);
    }

    /** Returns a copy with another value of {@link #autopilot}. */
    public ClusterConfig withAutopilot(AutopilotConfig value) {
        return new ClusterConfig(
                initialMembers, initialState, token, forceNew, strictReconfigCheck, learnersMax, discovery, value);
    }
}
