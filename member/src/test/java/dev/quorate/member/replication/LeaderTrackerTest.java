/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.platform.Clock;
import dev.quorate.lease.LeaseSettings;
import dev.quorate.lease.Lessor;
import dev.quorate.member.runtime.CountedMetrics;
import dev.quorate.raft.spi.ConsensusStatus;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Promotion of the lessor, and notifications of new and lost leaders. */
class LeaderTrackerTest {
    private static final long ELECTION_NANOS = 100;

    private final CountedMetrics metrics = new CountedMetrics();
    private final Lessor lessor = new Lessor(LeaseSettings.of(1), metrics, 0);
    private final List<Throwable> failures = new ArrayList<>();
    private long now = 10_000;
    private final LeaderTracker tracker = new LeaderTracker(
            lessor,
            new Clock() {
                @Override
                public long monotonicNanos() {
                    return now;
                }

                @Override
                public long wallMillis() {
                    return 0;
                }
            },
            ELECTION_NANOS,
            metrics,
            failures::add);

    private void leads(long leader, long term) {
        tracker.update(new ConsensusStatus(1, leader, term, 0, 0, 0));
    }

    @Test
    void promotesTheLessorAfterTheFirstEntryOfItsTerm() {
        leads(1, 5);
        assertThat(lessor.isPrimary()).isFalse(); // entries of earlier terms may not be applied yet
        tracker.firstEntryApplied(4);
        assertThat(lessor.isPrimary()).isFalse();
        tracker.firstEntryApplied(5);
        assertThat(lessor.isPrimary()).isTrue();
    }

    @Test
    void acceptsTheFirstEntryBeforeTheLeaderChange() {
        tracker.firstEntryApplied(5);
        leads(1, 5);
        assertThat(lessor.isPrimary()).isTrue();
    }

    @Test
    void demotesTheLessorWhenLeadershipIsLost() {
        leads(1, 5);
        tracker.firstEntryApplied(5);
        leads(0, 5);
        assertThat(lessor.isPrimary()).isFalse();
        leads(1, 6);
        assertThat(lessor.isPrimary()).isFalse();
        tracker.firstEntryApplied(6);
        assertThat(lessor.isPrimary()).isTrue();
        leads(2, 7);
        assertThat(lessor.isPrimary()).isFalse();
    }

    @Test
    void extendsLeasesOnlyOncePerTerm() {
        leads(1, 5);
        tracker.firstEntryApplied(5);
        lessor.grant(7, 10, now);
        now += 3_000_000_000L;
        tracker.firstEntryApplied(5); // a rejected configuration change becomes an empty entry too
        tracker.refresh(() -> new ConsensusStatus(1, 1, 5, 9, 9, 9));
        assertThat(lessor.timeToLive(7, now, false))
                .isNotNull()
                .extracting(time -> time.ttlSeconds())
                .isEqualTo(7L);
    }

    @Test
    void countsLeaderChanges() {
        List<Long> seen = new ArrayList<>();
        tracker.whenNewLeader(() -> seen.add(tracker.leaderId()));
        leads(0, 1);
        leads(2, 2);
        leads(2, 2);
        leads(0, 3);
        leads(2, 3);
        leads(1, 4);
        assertThat(seen).containsExactly(2L, 2L, 1L);
        assertThat(metrics.value("etcd_server_leader_changes_seen_total")).isEqualTo(3);
    }

    @Test
    void reportsALostLeaderAfterThreeElectionTimeouts() {
        List<String> notifications = new ArrayList<>();
        Runnable end = tracker.whenLost(() -> notifications.add("lost"));
        leads(2, 1);
        tracker.tick();
        leads(0, 2);
        tracker.tick();
        tracker.tick();
        assertThat(notifications).isEmpty();
        leads(2, 2);
        tracker.tick();
        leads(0, 3);
        tracker.tick();
        tracker.tick();
        assertThat(notifications).isEmpty();
        tracker.tick();
        assertThat(notifications).hasSize(1);
        end.run();
        tracker.tick();
        assertThat(notifications).hasSize(1);
    }

    @Test
    void detectsRequestsThatMayBeLostWithTheLastLeader() {
        assertThat(tracker.wasElectedAfter(now - 1)).isFalse();
        leads(1, 2);
        assertThat(tracker.wasElectedAfter(now - 1)).isTrue();
        assertThat(tracker.wasElectedAfter(now - 2 * ELECTION_NANOS)).isFalse();
        assertThat(tracker.wasElectedAfter(now)).isFalse();
    }
}
