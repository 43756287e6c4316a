/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.logging.Logs;
import dev.quorate.raft.core.RaftCore;
import dev.quorate.raft.core.Role;
import dev.quorate.raft.spi.MemberProgress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;

/**
 * Makes a leader give up leadership when its log or its state machine hangs. Heartbeats need no disk, so the followers
 * would never replace such a leader, although it answers no requests (ADR 0017).
 *
 * <p>A worker is stalled when it has pending work and has made no progress for its limit. The limit of the log is an
 * election timeout. The limit of the state machine is the request timeout, after which the pending requests have failed
 * anyway: an entry that deletes a million keys takes seconds, on each member alike.
 *
 * <pre>
 * stalled ──► leadership is transferred to the most advanced follower ──► an election timeout later: steps down
 * </pre>
 *
 * <p>This member is not elected again before its disk responds, since votes have to be durable. The leader keeps
 * leadership if the other active members are no majority: otherwise clients would lose their reads too.
 *
 * <p>Confined to the thread that runs the mailbox, except {@link #stalledWorkers}.
 */
final class LeaderStallDetector {
    private static final Logger LOG = Logs.of(LeaderStallDetector.class);

    private final RaftCore core;
    private final LogTail tail;
    private final int electionTicks;
    private final WorkerProgress log;
    private final WorkerProgress apply;
    private int leadingTicks;
    private int transferTicks; // since the start of the transfer, 0 if there is none
    private volatile List<String> stalled = List.of();

    /** Progress of a worker, and the time since its last progress. */
    private static final class WorkerProgress {
        private final String name;
        private final int limitTicks;
        private long index;
        private int ticks;

        WorkerProgress(String name, int limitTicks) {
            this.name = name;
            this.limitTicks = limitTicks;
        }

        void tick(long reached, boolean hasPendingWork) {
            ticks = hasPendingWork && reached == index ? ticks + 1 : 0;
            index = reached;
        }

        boolean isStalled() {
            return ticks >= limitTicks;
        }
    }

    LeaderStallDetector(RaftCore core, LogTail tail, NodeTimes times) {
        this.core = core;
        this.tail = tail;
        electionTicks = times.electionTicks();
        log = new WorkerProgress("raft_log", electionTicks);
        apply = new WorkerProgress("apply", Math.max(electionTicks, times.requestTicks()));
    }

    /** Returns the names of the stalled workers. Thread-safe. */
    List<String> stalledWorkers() {
        return stalled;
    }

    void tick() {
        long durable = tail.lastIndex();
        long applied = core.appliedIndex();
        // The installation of a snapshot takes minutes, and only followers install one.
        boolean installs = core.hasPendingSnapshot();
        log.tick(durable, durable < core.lastIndex() && !installs);
        apply.tick(applied, applied < Math.min(durable, core.commitIndex()) && !installs);
        if (log.isStalled() || apply.isStalled() || !stalled.isEmpty()) {
            updateStalledWorkers();
        }
        leadingTicks = core.role() == Role.LEADER ? leadingTicks + 1 : 0;
        // The limit restarts for a new leader, because a slow entry delays all members at the same time.
        if ((log.isStalled() && leadingTicks >= log.limitTicks)
                || (apply.isStalled() && leadingTicks >= apply.limitTicks)) {
            giveUpLeadership();
        } else {
            transferTicks = 0;
        }
    }

    private void updateStalledWorkers() {
        List<String> names = new ArrayList<>(2);
        for (WorkerProgress worker : List.of(log, apply)) {
            if (worker.isStalled()) {
                names.add(worker.name);
            }
        }
        if (!names.equals(stalled)) {
            stalled = List.copyOf(names);
            LOG.atWarn()
                    .addKeyValue("stalled-workers", names)
                    .addKeyValue("durable-index", tail.lastIndex())
                    .addKeyValue("applied-index", core.appliedIndex())
                    .log(
                            names.isEmpty()
                                    ? "the log and the state machine make progress again"
                                    : "the log or the state machine makes no progress");
        }
    }

    private void giveUpLeadership() {
        if (transferTicks > 0) {
            transferTicks++;
            if (transferTicks > electionTicks) {
                transferTicks = 0;
                LOG.atWarn().log("stepping down: no follower has taken over leadership");
                core.stepDown();
            }
            return;
        }
        List<MemberProgress> others = core.progress().stream()
                .filter(member -> !member.learner() && member.active() && member.memberId() != core.leaderId())
                .toList();
        Optional<MemberProgress> target = others.stream().max(Comparator.comparingLong(MemberProgress::matchIndex));
        boolean majority = 2 * others.size() > core.confState().voters().size()
                || core.hasUnappliedConfChange(); // some of the voters may have been removed
        if (target.isPresent() && majority) {
            transferTicks = 1;
            long memberId = target.get().memberId();
            LOG.atWarn()
                    .addKeyValue("to", Long.toHexString(memberId))
                    .log("transferring leadership, since this member is stalled");
            core.transferLeader(memberId);
        }
    }
}
