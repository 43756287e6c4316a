/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.platform.Clock;
import dev.quorate.api.problem.Problem;
import dev.quorate.log.shared.log.SharedConsensus.Contact;
import dev.quorate.member.runtime.CountedMetrics;
import dev.quorate.raft.spi.SharedLog;
import dev.quorate.raft.spi.SharedLog.Condition;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class DatabaseMonitorTest implements Clock {
    private static final long SECOND = 1_000_000_000;

    private final CountedMetrics metrics = new CountedMetrics();
    private long now;
    private Contact contact = new Contact(true, 0, 0);
    private CompletableFuture<Condition> answer =
            CompletableFuture.completedFuture(new Condition(2L << 30, false, true, false, ""));
    private final DatabaseMonitor monitor = new DatabaseMonitor(
            (SharedLog) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {SharedLog.class},
                    (proxy, method, arguments) -> answer),
            () -> contact,
            () -> 1 << 20,
            this,
            metrics);

    @Override
    public long monotonicNanos() {
        return now;
    }

    @Override
    public long wallMillis() {
        return 0;
    }

    private List<String> codes() {
        return monitor.poll(true).stream().map(Problem::code).toList();
    }

    @Test
    void reportsAWraparoundWhileTheDatabaseWarnsOfIt() {
        answer = CompletableFuture.completedFuture(new Condition(5, true, true, true, "must be vacuumed"));
        assertThat(codes()).containsExactly("database.wraparound");
        assertThat(monitor.poll(true).get(0).cause()).endsWith("must be vacuumed");
        answer = CompletableFuture.completedFuture(new Condition(5, true, true, true, ""));
        now = 60 * SECOND;
        assertThat(monitor.poll(false)).isEmpty();
    }

    @Test
    void probesEachMinuteAndKnowsNothingAfterAFailure() {
        assertThat(codes()).containsExactly("database.unsafe", "database.size");
        assertThat(metrics.value("quorate_database_synchronous_standby")).isOne();
        answer = CompletableFuture.failedFuture(new IllegalStateException("denied"));
        now = 59 * SECOND;
        assertThat(codes()).containsExactly("database.lag", "database.unsafe", "database.size");
        now += SECOND;
        assertThat(codes()).containsExactly("database.lag");
        assertThat(metrics.value("quorate_database_fsync")).isNaN();
        assertThat(metrics.value("quorate_database_lag_seconds")).isEqualTo(60);
    }

    @Test
    void probesAgainAfterAnOutageAndCountsALossOnce() {
        assertThat(codes()).isNotEmpty();
        now = 20 * SECOND;
        contact = new Contact(false, 0, 1);
        assertThat(codes()).isEmpty();
        assertThat(metrics.value("quorate_database_up")).isZero();
        answer = CompletableFuture.completedFuture(new Condition(5, true, false, false, ""));
        contact = new Contact(true, now, 1);
        assertThat(codes()).isEmpty();
        assertThat(metrics.value("quorate_database_size_bytes")).isEqualTo(5);
        assertThat(metrics.value("quorate_database_losses_total")).isOne();
    }
}
