/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.server.config.Flags;
import dev.quorate.server.config.Flags.ClusterState;
import dev.quorate.server.config.InitialCluster;
import dev.quorate.server.config.LaunchSettings;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.datadir.Marks;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A machine of a {@link ScriptedCluster}: its settings, its data directory and its current process. Changed settings
 * take effect at the next startup. No method lets time pass.
 */
final class ScriptedMember implements UrlNetwork.Host {
    final String name;
    final MemberClock clock;
    private final int number;
    private final ScriptedCluster cluster;
    List<ScriptedMember> listed = List.of(this);
    String token = "token";
    private ClusterState state = ClusterState.NEW;
    private String program = "quorated";
    private boolean embedded;
    boolean isEtcd;
    int crashStep; // of the next process; 0 for none
    boolean force;
    boolean forceIsLeftOver; // the member has been ready since the operator set the flag
    MemberDirectory directory;
    long startMillis = Long.MAX_VALUE; // of the next process

    @Nullable
    MemberProcess process;

    @Nullable
    Throwable exit; // why the last process has ended by itself

    ScriptedMember(int number, MemberClock clock, ScriptedCluster cluster) {
        this.number = number;
        this.clock = clock;
        this.cluster = cluster;
        name = "m" + number;
        directory = new MemberDirectory(new SimulatedStorage(), cluster.newFolder());
    }

    // ---------------------------------------------------------------- settings

    /** Sets {@code initial-cluster}, with the state {@code new}. */
    ScriptedMember lists(ScriptedMember... members) {
        return lists(List.of(members), ClusterState.NEW);
    }

    ScriptedMember lists(List<ScriptedMember> members, ClusterState next) {
        listed = List.copyOf(members);
        state = next;
        return this;
    }

    ScriptedMember listsAll() {
        return lists(cluster.members, ClusterState.NEW);
    }

    ScriptedMember token(String next) {
        token = next;
        return this;
    }

    /** Sets {@code force-new-cluster}, which stays set for later startups. */
    ScriptedMember force(boolean next) {
        force = next;
        forceIsLeftOver = false;
        return this;
    }

    /** Runs {@code compat/etcd} in place of {@code quorated}. */
    ScriptedMember compat() {
        program = "etcd";
        return this;
    }

    /** Stands in for etcd, which handles only the calls of etcd's own peer protocol. */
    ScriptedMember etcd() {
        isEtcd = true;
        return compat();
    }

    ScriptedMember embedded(boolean next) {
        embedded = next;
        return this;
    }

    InitialCluster initialCluster() {
        return InitialCluster.parse(
                listed.stream().map(one -> one.name + "=" + one.url()).collect(Collectors.joining(",")));
    }

    LaunchSettings settings() {
        MemberConfig config = MemberConfig.DEFAULTS
                .with(Flags.HEARTBEAT_INTERVAL, ScriptedCluster.ELECTION_MILLIS / 10)
                .with(Flags.ELECTION_TIMEOUT, ScriptedCluster.ELECTION_MILLIS)
                .with(Flags.QUOTA_BACKEND_BYTES, -1)
                .with(Flags.NAME, name)
                .with(Flags.INITIAL_CLUSTER, Optional.of(initialCluster()))
                .with(Flags.INITIAL_CLUSTER_STATE, state)
                .with(Flags.INITIAL_CLUSTER_TOKEN, token)
                .with(Flags.FORCE_NEW_CLUSTER, force)
                .with(Flags.INITIAL_ADVERTISE_PEER_URLS, List.of(url()))
                .with(Flags.LISTEN_PEER_URLS, List.of(url()));
        return LaunchSettings.of(config).withProgram(program).withEmbedded(embedded);
    }

    /** Returns the settings that name the cluster. */
    String clusterSettings() {
        return listed.stream().map(one -> one.name).toList() + " " + state + " " + token;
    }

    // ---------------------------------------------------------------- process

    /** Starts a process, unless one runs. It is started again after a crash, but not after it has exited. */
    ScriptedMember start() {
        exit = null;
        startMillis = cluster.millis();
        return this;
    }

    /** Lets the next process die at one of its accesses to the disk or waits for peers, counted from 1. */
    ScriptedMember crashAt(int step) {
        crashStep = step;
        return this;
    }

    /** Kills the process, with a loss of power. */
    ScriptedMember stop() {
        MemberProcess dying = process;
        process = null;
        startMillis = Long.MAX_VALUE;
        if (dying != null) {
            dying.die();
            directory.crash(cluster);
        }
        return this;
    }

    MemberProcess running() {
        cluster.rules.require(process != null, "the member runs", name);
        return Objects.requireNonNull(process);
    }

    // ---------------------------------------------------------------- directory

    /** Stops the member, and empties its directory. */
    ScriptedMember wipe() {
        return use(new MemberDirectory(new SimulatedStorage(), cluster.newFolder()));
    }

    /** Stops the member, and gives it a copy of another member's directory. */
    ScriptedMember copyFrom(ScriptedMember other) {
        return use(other.directory.copy(cluster.newFolder(), cluster.rules));
    }

    /** Stops the member, and replaces its directory. */
    ScriptedMember use(MemberDirectory next) {
        stop();
        exit = null;
        directory = next;
        cluster.rules.directoryReplaced();
        return this;
    }

    /** Stops the member, and makes its directory one of an earlier release, which has not recorded its origin. */
    ScriptedMember forgetOrigin() {
        stop().directory.marks.remove(Marks.ORIGIN);
        return this;
    }

    @Override
    public int number() {
        return number;
    }

    @Override
    public String url() {
        return "http://" + name + ":2380";
    }

    @Override
    public @Nullable MemberProcess process() {
        return process;
    }

    @Override
    public String toString() {
        String stopped = exit == null ? "is down" : "has exited: " + exit;
        return "\n" + name + " " + Long.toHexString(directory.memberId()) + " of "
                + Long.toHexString(directory.clusterId) + " " + directory.marks + (directory.isCopy ? " copied " : " ")
                + clusterSettings() + (force ? " force " : " ") + (process == null ? stopped : process.describe());
    }
}
