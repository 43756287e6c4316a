/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.core.Role;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.Random;

/**
 * Starts an election early when the leader's process has ended, which shows in refused connections (ADR 0013), or when
 * the leader is removed.
 *
 * <p>It only requests pre-votes, and members that still receive heartbeats reject them. A live leader is therefore not
 * replaced unless a majority of the members finds its address closed.
 *
 * <p>Confined to the thread that runs the mailbox.
 */
final class DeadLeaderDetector {
    private static final int ATTEMPTS = 5;
    private static final int SPREAD_TICKS = 3; // random delay, to avoid split votes

    private final RaftCore core;
    private final Random random;
    private final boolean preVote;
    private int attemptsLeft;
    private int ticksLeft;

    DeadLeaderDetector(RaftCore core, RaftConfig config, Random random) {
        this.core = core;
        this.random = random;
        preVote = config.times().preVote();
    }

    /** Called when all addresses of a member refuse connections, or the member is removed. */
    void refused(long memberId) {
        if (preVote && core.leaderId() == memberId) {
            core.forgetLeader();
            attemptsLeft = ATTEMPTS;
            ticksLeft = 1 + random.nextInt(SPREAD_TICKS);
        }
    }

    void tick() {
        if (attemptsLeft == 0) {
            return;
        }
        if (core.leaderId() != Message.NOBODY || core.role() == Role.CANDIDATE) {
            attemptsLeft = 0;
            return;
        }
        ticksLeft--;
        if (ticksLeft <= 0) {
            attemptsLeft--;
            ticksLeft = 1 + random.nextInt(SPREAD_TICKS);
            core.campaign();
        }
    }
}
