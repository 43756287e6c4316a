/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.app;

import dev.quorate.api.platform.Metrics;
import dev.quorate.raft.spi.Consensus;
import dev.quorate.raft.spi.ConsensusStatus;
import dev.quorate.raft.spi.MemberProgress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Gauge of the committed entries that each follower has not confirmed to the leader. A gauge must not block, and only
 * the Raft thread knows the progress, so the gauge reports the last sample. It is NaN for a member that has not
 * answered this leader, and while this member is not the leader. Thread-safe.
 */
final class FollowerLag {
    static final long INTERVAL_MILLIS = 1000;

    private final Consensus consensus;
    private final Metrics metrics;
    private final AtomicBoolean sampling = new AtomicBoolean(); // requests must not pile up if the Raft thread hangs
    private volatile Sample last = new Sample(0, 0, Map.of());

    private record Sample(long term, long commitIndex, Map<Long, Double> entries) {}

    FollowerLag(Consensus consensus, Metrics metrics) {
        this.consensus = consensus;
        this.metrics = metrics;
    }

    void sample() {
        if (consensus.status().isLeader() && sampling.compareAndSet(false, true)) {
            consensus.progress().thenAccept(this::update).whenComplete((done, failure) -> sampling.set(false));
        }
    }

    private void update(List<MemberProgress> members) {
        ConsensusStatus status = consensus.status();
        Map<Long, Double> entries = new HashMap<>();
        for (MemberProgress member : members) {
            long id = member.memberId();
            if (id != status.memberId()) {
                // A new leader begins with a match index of 0 for each follower, however much that follower has.
                boolean unknown = member.matchIndex() == 0
                        && !member.active()
                        && member.state().equals("StateProbe");
                entries.put(id, unknown ? Double.NaN : Math.max(0, status.commitIndex() - member.matchIndex()));
                if (!last.entries().containsKey(id)) {
                    register(id);
                }
            }
        }
        last = new Sample(status.term(), status.commitIndex(), entries);
    }

    private void register(long id) {
        metrics.gauge(
                "quorate_follower_lag_entries",
                "Committed entries that a follower has not confirmed. NaN unless this member is its leader, and has had an answer.",
                () -> entries(id),
                "To",
                Long.toHexString(id));
    }

    long matchIndex(long id) {
        Sample sample = last;
        return sample.commitIndex
                - sample.entries.getOrDefault(id, (double) sample.commitIndex).longValue();
    }

    double entries(long id) {
        ConsensusStatus status = consensus.status();
        Sample sample = last;
        return status.isLeader() && status.term() == sample.term()
                ? sample.entries().getOrDefault(id, Double.NaN)
                : Double.NaN;
    }
}
