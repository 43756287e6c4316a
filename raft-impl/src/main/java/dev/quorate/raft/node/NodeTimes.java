/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import java.time.Duration;
import org.apiguardian.api.API;

/**
 * Timing of a node in ticks.
 *
 * @param tick duration of a tick, which is also the heartbeat interval
 * @param electionTicks election timeout; above 1
 * @param preVote whether a candidate requests pre-votes before it enters a new term
 * @param requestTicks timeout of proposals without a leader and of unanswered read index requests
 * @param electionTickAdvance whether the first election timeout is shortened once a majority is connected
 */
@API(status = API.Status.INTERNAL)
public record NodeTimes(
        Duration tick, int electionTicks, boolean preVote, int requestTicks, boolean electionTickAdvance) {
    /**
     * Returns times for the given heartbeat interval and election timeout. The request timeout is that of etcd: 5
     * seconds plus two election timeouts.
     *
     * @param preVote whether a candidate requests pre-votes before it enters a new term
     * @param electionTickAdvance whether the first election timeout is shortened once a majority is connected
     */
    public static NodeTimes of(
            long heartbeatMillis, long electionMillis, boolean preVote, boolean electionTickAdvance) {
        return new NodeTimes(
                Duration.ofMillis(heartbeatMillis),
                (int) (electionMillis / heartbeatMillis),
                preVote,
                (int) ((5000 + 2 * electionMillis) / heartbeatMillis),
                electionTickAdvance);
    }
}
