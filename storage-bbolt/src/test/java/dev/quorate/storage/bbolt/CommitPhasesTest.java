/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.contract.NumberedBatches;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measurements of the phases of commits. */
final class CommitPhasesTest {
    private static final int ROWS = 2000;

    private final Map<String, List<Double>> observed = new ConcurrentHashMap<>();
    private final Metrics metrics = (Metrics) Proxy.newProxyInstance(
            Metrics.class.getClassLoader(), new Class<?>[] {Metrics.class}, (proxy, method, arguments) -> {
                List<Double> values = new ArrayList<>();
                observed.put((String) arguments[0], values);
                return (Metrics.Histogram) values::add;
            });
    private final AtomicLong seconds = new AtomicLong();

    /** Each read of the clock advances it by a second. */
    private final Clock clock = new Clock() {
        @Override
        public long monotonicNanos() {
            return seconds.incrementAndGet() * 1_000_000_000;
        }

        @Override
        public long wallMillis() {
            return 0;
        }
    };

    @TempDir
    private Path directory;

    private List<Double> observed(String phase) {
        return Objects.requireNonNull(
                observed.get("etcd_debugging_disk_backend_commit_" + phase + "_duration_seconds"), phase);
    }

    @Test
    void attributesTimeToTheRunningPhase() {
        CommitPhases phases = new CommitPhases(clock, metrics);
        phases.start();
        CommitPhases.Phase before = phases.enter(CommitPhases.Phase.REBALANCE);
        phases.enter(before);
        phases.enter(CommitPhases.Phase.WRITE);
        phases.finish();
        assertThat(observed("rebalance")).containsExactly(1.0);
        assertThat(observed("spill")).containsExactly(2.0);
        assertThat(observed("write")).containsExactly(1.0);
        assertThat(observed.get("etcd_disk_backend_commit_duration_seconds")).containsExactly(4.0);
    }

    @Test
    void measuresRebalancingOnlyAfterDeletions() {
        WriteBatch filled = new WriteBatch();
        for (int row = 0; row < ROWS; row++) {
            filled.put(NumberedBatches.ROWS, key(row), Bytes.wrap(new byte[100]));
        }
        BboltSettings settings = BboltSettings.of(new CommitSettings(1_000_000_000, Integer.MAX_VALUE));
        try (BboltEngine engine = BboltEngine.open(
                new LocalDisk(false), directory, NumberedBatches.BUCKETS, settings, new CommitPhases(clock, metrics))) {
            engine.write(filled, 1);
            engine.flush();
            assertThat(observed("rebalance")).containsExactly(0.0);
            for (int row = 0; row < ROWS / 10; row++) { // empties pages one row at a time
                engine.write(new WriteBatch().delete(NumberedBatches.ROWS, key(row)), 2 + row);
                engine.flush();
            }
        }
        assertThat(observed("rebalance")).anyMatch(value -> value > 0);
        assertThat(observed("write")).hasSize(1 + ROWS / 10).allMatch(value -> value > 0);
    }

    private static Bytes key(int row) {
        return Bytes.utf8("row" + (ROWS + row));
    }
}
