/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import org.apiguardian.api.API;

/**
 * Timing of Raft, and snapshots of its log. Immutable.
 *
 * @param heartbeatMillis interval between heartbeats of a leader
 * @param electionMillis election timeout
 * @param preVote whether a candidate asks for pre-votes before it starts an election
 * @param initialElectionTickAdvance whether the first election timeout after a start is shortened
 * @param snapshotCount applied entries between two snapshots of the Raft log
 * @param snapshotCatchUpEntries entries to retain behind a snapshot for slow followers
 */
@API(status = API.Status.STABLE)
public record ConsensusConfig(
        long heartbeatMillis,
        long electionMillis,
        boolean preVote,
        boolean initialElectionTickAdvance,
        long snapshotCount,
        long snapshotCatchUpEntries) {
    /** Defaults of etcd. */
    public static final ConsensusConfig DEFAULTS = new ConsensusConfig(100, 1000, true, true, 10_000, 5_000);

    /**
     * Returns a copy with another value of {@link #heartbeatMillis}.
     *
     * @param value interval between heartbeats of a leader
     */
    public ConsensusConfig withHeartbeatMillis(long value) {
        return new ConsensusConfig(
                value, electionMillis, preVote, initialElectionTickAdvance, snapshotCount, snapshotCatchUpEntries);
    }

    /**
     * Returns a copy with another value of {@link #electionMillis}.
     *
     * @param value election timeout
     */
    public ConsensusConfig withElectionMillis(long value) {
        return new ConsensusConfig(
                heartbeatMillis, value, preVote, initialElectionTickAdvance, snapshotCount, snapshotCatchUpEntries);
    }

    /**
     * Returns a copy with another value of {@link #preVote}.
     *
     * @param value whether a candidate asks for pre-votes before it starts an election
     */
    public ConsensusConfig withPreVote(boolean value) {
        return new ConsensusConfig(
                heartbeatMillis,
                electionMillis,
                value,
                initialElectionTickAdvance,
                snapshotCount,
                snapshotCatchUpEntries);
    }

    /**
     * Returns a copy with another value of {@link #initialElectionTickAdvance}.
     *
     * @param value whether the first election timeout after a start is shortened
     */
    public ConsensusConfig withInitialElectionTickAdvance(boolean value) {
        return new ConsensusConfig(
                heartbeatMillis, electionMillis, preVote, value, snapshotCount, snapshotCatchUpEntries);
    }

    /**
     * Returns a copy with another value of {@link #snapshotCount}.
     *
     * @param value applied entries between two snapshots of the Raft log
     */
    public ConsensusConfig withSnapshotCount(long value) {
        return new ConsensusConfig(
                heartbeatMillis, electionMillis, preVote, initialElectionTickAdvance, value, snapshotCatchUpEntries);
    }

    /**
     * Returns a copy with another value of {@link #snapshotCatchUpEntries}.
     *
     * @param value entries to retain behind a snapshot for slow followers
     */
    public ConsensusConfig withSnapshotCatchUpEntries(long value) {
        return new ConsensusConfig(
                heartbeatMillis, electionMillis, preVote, initialElectionTickAdvance, snapshotCount, value);
    }

    /**
     * Returns how long a request may wait for consensus: five seconds and two election timeouts, as in etcd.
     *
     * @return milliseconds
     */
    public long requestTimeoutMillis() {
        return 5000 + 2 * electionMillis;
    }
}
