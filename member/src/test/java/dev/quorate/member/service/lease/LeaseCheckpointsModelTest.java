/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.lease.LeaseSettings;
import dev.quorate.lease.Lessor;
import dev.quorate.lease.Renewal;
import dev.quorate.member.service.lease.LeaseCheckpoints.Clearing;
import dev.quorate.schema.Command;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * No lease expires before its TTL has passed since its last renewal, and an abandoned one expires although the members
 * keep restarting. The log delays, drops and times out proposals. The members share one applied state.
 */
class LeaseCheckpointsModelTest implements LeaseCheckpoints.Cluster, Clock {
    private static final long SECOND = 1_000_000_000;
    private static final long TTL = 1000;
    private static final int LEASES = 4;

    enum Kind {
        EMBEDDED,
        SERVER,
        /** Renews without clearing a checkpoint. */
        EARLIER
    }

    private record Entry(Command.LeaseCheckpoint command, CompletableFuture<Boolean> applied) {}

    private final Lessor lessor = new Lessor(LeaseSettings.of(1), Metrics.NONE, 0);
    private final Queue<Entry> log = new ArrayDeque<>();
    private final Map<Long, Long> promised = new HashMap<>(); // earliest expiry by lease
    private List<Kind> members = List.of(Kind.EMBEDDED);
    private Kind leaderKind = Kind.EMBEDDED;
    private LeaseCheckpoints leader = new LeaseCheckpoints(lessor, this, this, false);
    private final Random random = new Random(TestSeed.VALUE);
    private boolean reachable = true;
    private boolean gate;
    private String version = "3.7.0";
    private boolean downgrading;
    private long term;
    private long nanos;
    private int expired;
    private int saves;
    private int renewals;
    private int earlierRenewals;

    @Override
    public long monotonicNanos() {
        return nanos;
    }

    @Override
    public long wallMillis() {
        return 0;
    }

    @Override
    public long primaryTerm() {
        return term;
    }

    @Override
    public CompletableFuture<?> propose(Command.LeaseCheckpoint command, long inTerm) {
        Entry entry = new Entry(command, new CompletableFuture<>());
        if (inTerm == term) {
            log.add(entry);
        }
        return entry.applied;
    }

    @Override
    public CompletableFuture<Clearing> askMembers() {
        return CompletableFuture.completedFuture(
                !reachable ? Clearing.UNKNOWN : members.contains(Kind.EARLIER) ? Clearing.NOT_ALL : Clearing.ALL);
    }

    @Override
    public String version() {
        return version;
    }

    @Override
    public boolean isDowngrading() {
        return downgrading;
    }

    private void applyNext() {
        Entry entry = log.remove();
        for (Command.Checkpoint each : entry.command.checkpoints()) {
            lessor.checkpoint(each.leaseId(), each.remainingTtlSeconds(), nanos);
            saves += each.remainingTtlSeconds() > 0 ? 1 : 0;
        }
        entry.applied.complete(true);
    }

    private void settle() {
        while (!log.isEmpty()) {
            applyNext();
        }
    }

    /** The next leader has some of the entries in flight. */
    private void elect(Kind kind) {
        term++;
        lessor.demote();
        for (int kept = random.nextInt(log.size() + 1); kept > 0; kept--) {
            log.element().applied.cancel(false);
            applyNext();
        }
        log.clear();
        leaderKind = kind;
        leader = new LeaseCheckpoints(lessor, this, this, gate);
        if (kind == Kind.EMBEDDED) {
            leader.saveByDefault();
        }
        lessor.promote(nanos, SECOND);
    }

    private void renew(long id) {
        long sent = nanos;
        if (leaderKind == Kind.EARLIER) {
            earlierRenewals++;
            assertThat(lessor.renew(id, nanos).outcome())
                    .as("a renewal that would keep a checkpoint")
                    .isNotEqualTo(Renewal.Outcome.CHECKPOINTED);
            return;
        }
        var _ = leader.renew(id).thenAccept(renewal -> {
            if (renewal.outcome() == Renewal.Outcome.RENEWED) {
                renewals++;
                promised.merge(id, sent + TTL * SECOND, Math::max);
            }
        });
    }

    private void pass(int seconds) {
        nanos += seconds * SECOND;
        for (long id : lessor.expired(nanos, LEASES, 1).ids()) {
            assertThat(nanos).as("expiry of lease %d", id).isGreaterThanOrEqualTo(promised.remove(id));
            lessor.revoke(id);
            expired++;
        }
        if (leaderKind != Kind.EARLIER) {
            leader.tick();
        }
    }

    private void step() {
        long id = 1L + random.nextInt(LEASES);
        int dice = random.nextInt(100);
        if (!lessor.exists(id)) {
            settle(); // the grant follows them in the log
            lessor.grant(id, TTL, nanos);
            promised.put(id, nanos + TTL * SECOND);
        } else if (dice < 10) {
            renew(id);
        } else if (dice < 40 && !log.isEmpty()) {
            applyNext();
        } else if (dice < 43 && !log.isEmpty()) {
            log.element().applied.completeExceptionally(EtcdError.TIMEOUT.exception());
        } else if (dice < 47 && leaderKind != Kind.EARLIER) {
            var _ = leader.saveAll();
        } else if (dice < 52) {
            elect(members.get(random.nextInt(members.size())));
        } else if (dice < 54) {
            reachable = !reachable;
        } else {
            pass(random.nextInt(80));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"EMBEDDED", "EMBEDDED SERVER", "EMBEDDED SERVER EARLIER"})
    void noLeaseExpiresEarly(String kinds) {
        members = Stream.of(kinds.split(" ", -1)).map(Kind::valueOf).toList();
        elect(Kind.EMBEDDED);
        for (int step = 0; step < 100_000; step++) {
            step();
        }
        assertThat(expired).isPositive();
        assertThat(renewals).isPositive();
        assertThat(earlierRenewals > 0).isEqualTo(members.contains(Kind.EARLIER));
        assertThat(saves > 0).isEqualTo(!members.contains(Kind.EARLIER));
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 400})
    void anAbandonedLeaseExpiresAlthoughItsLeadersRestart(int lifeSeconds) {
        elect(Kind.EMBEDDED);
        lessor.grant(1, TTL, nanos);
        promised.put(1L, TTL * SECOND);
        while (nanos < 1.5 * TTL * SECOND) {
            pass(lifeSeconds);
            if (lifeSeconds < 300) {
                var _ = leader.saveAll();
            }
            settle();
            elect(Kind.EMBEDDED);
        }
        assertThat(expired).isOne();
    }

    @ParameterizedTest
    @CsvSource({
        "true,  3.5.0, false, EARLIER,  false",
        "false, 3.5.0, false, EMBEDDED, false",
        "true,  3.6.0, false, EARLIER,  true",
        "true,  3.7.0, true,  SERVER,   false",
        "false, 3.6.0, true,  EMBEDDED, false",
        "true,  3.0.0, false, EARLIER,  false",
        "true,  3.0.0, false, SERVER,   true",
        "false, '',    false, EMBEDDED, true"
    })
    void leavesNoCheckpointForAnEtcdThatMayNotClearIt(
            boolean withGate, String clusterVersion, boolean downgrade, Kind other, boolean kept) {
        gate = withGate;
        version = clusterVersion;
        downgrading = downgrade;
        members = List.of(Kind.EMBEDDED, other);
        lessor.grant(1, TTL, nanos);
        lessor.checkpoint(1, TTL - 1, nanos);
        elect(Kind.EMBEDDED);
        pass(5);
        settle();
        assertThat(lessor.hasCheckpoints()).isEqualTo(kept);

        pass(400);
        var _ = leader.saveAll();
        settle();
        assertThat(saves > 0).isEqualTo(kept);
    }

    @Test
    void aLeaderRemovesTheCheckpointsWhenTheOperatorDowngradesAMember() {
        elect(Kind.EMBEDDED);
        lessor.grant(1, TTL, nanos);
        pass(400);
        settle();
        assertThat(lessor.hasCheckpoints()).isTrue();
        members = List.of(Kind.SERVER, Kind.EARLIER);
        elect(Kind.SERVER);
        pass(5);
        settle();
        assertThat(lessor.hasCheckpoints()).isFalse();
    }
}
