/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.service;

import static dev.quorate.server.app.TestMember.get;
import static dev.quorate.server.app.TestMember.voter;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.platform.Clock;
import dev.quorate.lease.LeaseSettings;
import dev.quorate.lease.Lessor;
import dev.quorate.schema.Command;
import dev.quorate.server.app.TestMember;
import dev.quorate.server.replication.Replication;
import dev.quorate.server.runtime.CountedMetrics;
import dev.quorate.server.runtime.Environment;
import dev.quorate.server.runtime.Pools;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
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
                    new Pools(Runnable::run, Runnable::run, Runnable::run, Runnable::run),
                    null,
                    null,
                    null,
                    member.fault::complete,
                    MemoryBudget.ofJvm()));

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
    void stopsWithTheLeadership() {
        revoker.tick();
        member.log.lead(2);
        assertThat(runTimer()).isEqualTo(BATCH);
        assertThat(lessor.expired(nanos, LEASES, 1).ids()).hasSize(LEASES - BATCH);
    }
}
