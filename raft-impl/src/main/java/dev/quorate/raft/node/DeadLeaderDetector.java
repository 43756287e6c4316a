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
 * <p>After a split vote it tries again. Each candidacy gets twice the time of the one before, so that votes from slow
 * disks arrive in the end.
 *
 * <p>Confined to the thread that runs the mailbox.
 */
final class DeadLeaderDetector {
    private static final int ATTEMPTS = 5;
    private static final int SPREAD_TICKS = 3; // random delay, to avoid split votes

    private final RaftCore core;
    private final Random random;
    private final boolean preVote;
    private final int electionTicks;
    private long candidateTerm;
    private int voteTicks; // time that the next candidacy gets to win; 0 while no early election runs
    private int attemptsLeft;
    private int ticksLeft;

    DeadLeaderDetector(RaftCore core, RaftConfig config, Random random) {
        this.core = core;
        this.random = random;
        preVote = config.times().preVote();
        electionTicks = config.times().electionTicks();
    }

    /** Called when all addresses of a member refuse connections, or the member is removed. */
    void refused(long memberId) {
        if (preVote && core.leaderId() == memberId) {
            core.forgetLeader();
            attemptsLeft = ATTEMPTS;
            voteTicks = 1;
            ticksLeft = 1 + random.nextInt(SPREAD_TICKS);
        }
    }

    void tick() {
        if (voteTicks == 0 || core.leaderId() != Message.NOBODY) {
            voteTicks = 0;
        } else if (core.role() == Role.CANDIDATE && core.term() != candidateTerm) {
            candidateTerm = core.term();
            attemptsLeft = voteTicks < electionTicks ? ATTEMPTS : 0;
            ticksLeft = voteTicks + random.nextInt(SPREAD_TICKS);
            voteTicks = Math.min(2 * voteTicks, electionTicks);
        } else if (attemptsLeft > 0 && --ticksLeft <= 0) {
            attemptsLeft--;
            ticksLeft = 1 + random.nextInt(SPREAD_TICKS);
            core.campaign();
        }
    }
}
