/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.service.lease;

import static dev.quorate.member.app.TestMember.get;
import static dev.quorate.member.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.lease.LeaseSettings;
import dev.quorate.lease.Lessor;
import dev.quorate.lease.Renewal;
import dev.quorate.member.app.TestMember;
import dev.quorate.member.problem.ProblemList;
import dev.quorate.member.replication.Replication;
import dev.quorate.member.runtime.CountedMetrics;
import dev.quorate.member.runtime.Environment;
import dev.quorate.member.runtime.Pools;
import dev.quorate.member.runtime.SystemClock;
import dev.quorate.member.service.ServiceSet;
import dev.quorate.schema.Command;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The pace of revocations. The revoker has a lessor and a clock of its own, and the test runs its timer. */
class LeaseRevokerTest {
    private static final int LEASES = 1200;
    private static final int BATCH = 500;
    private static final long KEPT = 5000;

    private final TestMember member = new TestMember(voter(1));
    private final Replication replication = ((ServiceSet) member.services()).replication;
    private final CountedMetrics metrics = new CountedMetrics();
    private final Lessor lessor = new Lessor(new LeaseSettings(1, 0, Long.MAX_VALUE / 2, 1000), metrics, 0);
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private long nanos = TimeUnit.SECONDS.toNanos(10);
    private final Clock clock = new Clock() {
        @Override
        public long monotonicNanos() {
            return nanos;
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    };
    private final ScheduledExecutorService timer = (ScheduledExecutorService) Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ScheduledExecutorService.class},
            (proxy, method, arguments) -> tasks.add((Runnable) arguments[0]));
    private final LeaseRevoker revoker = new LeaseRevoker(
            lessor,
            replication,
            new PauseDetector(clock, () -> CompletableFuture.completedFuture(null), () -> true, 100),
            new Environment(
                    clock,
                    metrics,
                    timer,
                    new Pools(Runnable::run, Runnable::run, Runnable::run, Runnable::run, Runnable::run),
                    null,
                    null,
                    null,
                    member.fault::complete,
                    MemoryBudget.ofJvm(),
                    new ProblemList(new SystemClock(), Metrics.NONE)));

    @BeforeEach
    void grantLeasesThatHaveExpired() {
        member.log.lead(1);
        lessor.promote(0, 0);
        for (long id = 1; id <= LEASES; id++) {
            lessor.grant(id, 1, 0);
            get(replication.proposals().propose(new Command.LeaseGrant(new LeaseGrantRequest(100, id))));
        }
    }

    @AfterEach
    void close() {
        assertThat(member.fault).isNotDone();
        member.close();
    }

    /** Runs the timer, and returns the number of leases that the revoker has removed so far. */
    private long runTimer() {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        return (long) metrics.value("etcd_debugging_server_lease_expired_total");
    }

    @Test
    void proposesTheNextBatchWithoutATickAlsoIfAClientHasRevokedALease() {
        get(replication.proposals().propose(new Command.LeaseRevoke(7)));
        revoker.tick();
        assertThat(runTimer()).isEqualTo(LEASES - 1);
    }

    @Test
    void waitsUntilTheBatchIsApplied() {
        member.log.hold();
        revoker.tick();
        assertThat(tasks).isEmpty();
        assertThat(lessor.expired(nanos, LEASES, 1).ids()).hasSize(LEASES - BATCH);
    }

    @Test
    void stopsIfTheTimerWasDelayed() {
        revoker.tick();
        nanos += TimeUnit.SECONDS.toNanos(2);
        assertThat(runTimer()).isEqualTo(BATCH);
    }

    @Test
    void revokesAnAbandonedLeaseAlthoughEachTickIsLate() {
        lessor.grant(KEPT, 3, nanos);
        for (int i = 0; i < 5; i++) {
            tickAfter(1700);
        }
        assertThat(lessor.renew(KEPT, nanos + 499_000_000).outcome()).isEqualTo(Renewal.Outcome.RENEWED);

        nanos += 499_000_000;
        for (int i = 0; i < 7; i++) {
            tickAfter(1700);
        }
        assertThat(lessor.renew(KEPT, nanos).outcome()).isEqualTo(Renewal.Outcome.EXPIRED);
        assertThat(runTimer()).isEqualTo(LEASES);
    }

    @Test
    void servesARenewalThatHasWaitedForTheEndOfAPause() {
        lessor.grant(KEPT, 3, nanos);
        nanos += TimeUnit.SECONDS.toNanos(60);
        assertThat(lessor.renew(KEPT, nanos).outcome()).isEqualTo(Renewal.Outcome.EXPIRED);
        CompletableFuture<Renewal> retried = new CompletableFuture<>();
        lessor.whenRevoked(KEPT, () -> retried.complete(lessor.renew(KEPT, nanos)));

        revoker.tick();

        assertThat(retried).isCompletedWithValue(new Renewal(Renewal.Outcome.RENEWED, 3));
    }

    @Test
    void addsTheTimeInWhichEntriesWereNotAppliedButNoMoreThanTheTtl() {
        lessor.grant(KEPT, 100, nanos);
        for (int i = 0; i < 20; i++) {
            tickAfter(500);
            runTimer();
        }
        member.log.lag(1);
        for (int i = 0; i < 40; i++) {
            tickAfter(500);
        }
        lessor.grant(KEPT + 1, 100, nanos);
        get(replication.proposals().propose(new Command.LeaseGrant(new LeaseGrantRequest(100, KEPT))));
        tickAfter(500);

        assertThat(secondsLeft(KEPT)).isEqualTo(90);
        assertThat(secondsLeft(KEPT + 1)).isEqualTo(100);
    }

    private long secondsLeft(long id) {
        return Objects.requireNonNull(lessor.timeToLive(id, nanos, false)).ttlSeconds();
    }

    private void tickAfter(long millis) {
        nanos += TimeUnit.MILLISECONDS.toNanos(millis);
        revoker.tick();
    }

    @Test
    void stopsWithTheLeadership() {
        revoker.tick();
        member.log.lead(2);
        assertThat(runTimer()).isEqualTo(BATCH);
        assertThat(lessor.expired(nanos, LEASES, 1).ids()).hasSize(LEASES - BATCH);
    }
}
