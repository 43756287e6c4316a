/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.storage.StorageReader.Cursor;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.member.runtime.CountedMetrics;
import dev.quorate.mvcc.LeaseAttachments;
import dev.quorate.mvcc.MvccStore;
import dev.quorate.mvcc.MvccWriter;
import dev.quorate.schema.Buckets;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Physical compaction in steps. The test runs the tasks of the timer. */
class CompactorTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final int REVISIONS = 5;
    private static final int ROWS_PER_STEP = 2;
    private static final long PAUSE_NANOS = 7;

    private static final Clock CLOCK = new Clock() {
        @Override
        public long monotonicNanos() {
            return 0;
        }

        @Override
        public long wallMillis() {
            return 5_000;
        }
    };

    private final CountedMetrics metrics = new CountedMetrics();
    private final MapStorageEngine engine = new MapStorageEngine(Buckets.ALL);
    private final MvccWriter writer =
            MvccStore.open(engine, LeaseAttachments.NONE).writer();
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private int pauses;
    private boolean onPool;
    private final ScheduledExecutorService timer = (ScheduledExecutorService) Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {ScheduledExecutorService.class},
            (proxy, method, arguments) -> {
                tasks.add((Runnable) arguments[0]);
                pauses += arguments[1].equals(PAUSE_NANOS) ? 1 : 0;
                return null;
            });
    private final Compactor compactor = new Compactor(
            writer,
            timer,
            task -> {
                onPool = true;
                task.run();
                onPool = false;
            },
            MemberConfig.DEFAULTS
                    .with(Flags.COMPACTION_BATCH_LIMIT, ROWS_PER_STEP)
                    .with(Flags.COMPACTION_SLEEP_INTERVAL, Duration.ofNanos(PAUSE_NANOS)),
            Long.MAX_VALUE,
            new CompactionTimes(CLOCK, metrics));
    private boolean installing;

    private boolean write(Consumer<WriteBatch> change) {
        assertThat(onPool).as("a write must not delay the tasks of the timer").isTrue();
        if (installing) {
            return false;
        }
        WriteBatch batch = new WriteBatch();
        change.accept(batch);
        engine.write(batch, 0);
        return true;
    }

    /** Writes one key several times and compacts all of its revisions except the last one. */
    private void applyCompaction() {
        WriteBatch batch = new WriteBatch();
        writer.begin(batch);
        for (int i = 0; i < REVISIONS; i++) {
            writer.put(PutRequest.of(KEY, KEY));
        }
        writer.compact(new CompactionRequest(1 + REVISIONS, false));
        engine.write(batch, 0);
        writer.publish();
        writer.takeChanges();
    }

    private int rows() {
        int rows = 0;
        try (Cursor cursor = engine.scan(Buckets.KEY, Bytes.EMPTY, null, false)) {
            while (cursor.next()) {
                rows++;
            }
        }
        return rows;
    }

    private void runAll() {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
    }

    @Test
    void removesAFewRowsPerStep() {
        compactor.start(this::write);
        runAll();
        applyCompaction();
        compactor.schedule();
        CompletableFuture<Void> done = compactor.whenDone();
        while (rows() == REVISIONS) {
            tasks.remove().run();
        }
        assertThat(rows()).isEqualTo(REVISIONS - ROWS_PER_STEP);
        assertThat(done).isNotDone();
        runAll();
        assertThat(rows()).isOne();
        assertThat(done).isCompleted();
        assertThat(pauses).isEqualTo((REVISIONS - 1) / ROWS_PER_STEP);
        assertThat(metrics.value("etcd_debugging_mvcc_db_compaction_keys_total"))
                .isEqualTo(REVISIONS - 1);
        assertThat(metrics.value("etcd_debugging_mvcc_db_compaction_last")).isEqualTo(5);
    }

    @Test
    void retriesWhileASnapshotIsBeingInstalled() {
        compactor.start(this::write);
        runAll();
        applyCompaction();
        installing = true;
        compactor.schedule();
        tasks.remove().run();
        assertThat(compactor.whenDone()).isNotDone();
        assertThat(rows()).isEqualTo(REVISIONS);
        installing = false;
        runAll();
        assertThat(rows()).isOne();
    }

    @Test
    void resumesAnInterruptedCompactionAtTheStart() {
        applyCompaction();
        compactor.schedule();
        assertThat(tasks).isEmpty();
        compactor.start(this::write);
        runAll();
        assertThat(rows()).isOne();
    }
}
