/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.rocksdb;

import static dev.quorate.api.storage.contract.NumberedBatches.BUCKETS;
import static dev.quorate.api.storage.contract.NumberedBatches.ROWS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Clock;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.Bucket;
import dev.quorate.api.storage.CommitSettings;
import dev.quorate.api.storage.StorageEngine;
import dev.quorate.api.storage.StorageSnapshot;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.waiting.Conditions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.Env;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.Priority;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** The stored size of the live rows, write stalls, and the end of a defragmentation. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class RocksUpkeepTest {
    private static final byte[] MARK_KEY = {0};

    @TempDir
    private Path directory;

    private final long seed = TestSeed.VALUE;
    private final Random random = new Random(seed);

    private RocksEngine open() {
        return (RocksEngine) new RocksEngineProvider().open(directory, BUCKETS);
    }

    private Bytes value(int length) {
        byte[] value = new byte[length];
        random.nextBytes(value);
        return Bytes.wrap(value);
    }

    private void append(StorageEngine engine, int from, int to, long mark) {
        for (int row = from; row < to; row++) {
            engine.write(new WriteBatch().put(ROWS, Bytes.utf8(Integer.toString(100_000 + row)), value(994)), mark);
        }
    }

    @Test
    void countsRowsThatChangeSeveralTimesInABatch() throws RocksDBException {
        Map<String, Integer> lengths = new HashMap<>();
        for (int start = 0, mark = 0; start < 4; start++) {
            try (RocksEngine engine = open()) {
                for (int i = 0; i < 50; i++) {
                    engine.write(randomBatch(lengths, mark + 3), ++mark);
                    assertThat(ByteBuffer.wrap(engine.db().get(engine.families().ofMark(), MARK_KEY))
                                    .getLong(Long.BYTES))
                            .as("-Dquorate.seed=%d", seed)
                            .isEqualTo(
                                    lengths.values().stream().mapToLong(n -> n).sum());
                }
                assertThat(ByteBuffer.wrap(engine.db().get(engine.families().ofMark(), MARK_KEY))
                                .getLong(2 * Long.BYTES))
                        .as("the next start need not count the rows")
                        .isEqualTo(engine.db().getLatestSequenceNumber());
            }
        }
    }

    private WriteBatch randomBatch(Map<String, Integer> lengths, int newest) {
        WriteBatch batch = new WriteBatch();
        for (int change = random.nextInt(20); change > 0; change--) {
            Bucket bucket = BUCKETS.get(random.nextInt(BUCKETS.size()));
            String key = Integer.toString(1000 + newest - random.nextInt(6));
            if (random.nextInt(3) == 0) {
                batch.delete(bucket, Bytes.utf8(key));
                lengths.remove(bucket.name() + key);
            } else {
                int length = random.nextInt(4) * 10;
                batch.put(bucket, Bytes.utf8(key), value(length));
                lengths.put(bucket.name() + key, key.length() + length);
            }
        }
        return batch;
    }

    /** The size decides about the alarm NOSPACE, which would outlast the reader. */
    @Test
    void omitsReplacedTablesThatAReaderStillUses() {
        try (RocksEngine engine = open()) {
            append(engine, 0, 500, 7);
            engine.compact();
            long size = engine.sizeOnDisk();
            try (var rows = engine.scan(ROWS, Bytes.EMPTY, null, false)) {
                engine.compact();
                assertThat(engine.sizeOnDisk()).isLessThan(size * 3 / 2);
                assertThat(rows.next()).isTrue();
            }
        }
    }

    @Test
    void countsTheRowsOfARestore() {
        try (RocksEngine engine = open()) {
            append(engine, 0, 500, 7);
        }
        assertSizeInUseAtEachOpen(500_000);
    }

    @Test
    void countsTheRowsAfterAnOlderVersionHasWritten() throws IOException, RocksDBException {
        directory = Files.createDirectory(directory.resolve(RocksLayoutTest.ONE_FAMILY));
        try (RocksEngine engine = open()) {
            append(engine, 0, 499, 6);
            append(engine, 499, 500, 7);
        }
        deleteAsOlderVersion(0, 100, false);
        assertSizeInUseAtEachOpen(400_000);
        deleteAsOlderVersion(100, 400, true);
        assertSizeInUseAtEachOpen(100_000);
    }

    private void deleteAsOlderVersion(int from, int to, boolean withMark) throws RocksDBException {
        try (RocksOptions options = new RocksOptions(1 << 30);
                RocksDB db = RocksDB.open(options.options(), directory.toString())) {
            for (int row = from; row < to; row++) {
                db.delete(RocksEngine.prefixed(ROWS, Bytes.utf8(Integer.toString(100_000 + row))));
            }
            if (withMark) {
                db.put(MARK_KEY, ByteBuffer.allocate(Long.BYTES).putLong(7).array());
            }
        }
        open().close(); // moves the deletions from RocksDB's log into a table
    }

    private void assertSizeInUseAtEachOpen(long bytes) {
        for (boolean readOnly : new boolean[] {true, false}) {
            try (StorageEngine engine =
                    readOnly ? new RocksEngineProvider().openReadOnly(directory, BUCKETS) : open()) {
                assertThat(engine.durableMark()).isEqualTo(7);
                assertThat(engine.sizeInUse()).isBetween(bytes, bytes * 11 / 10);
            }
        }
    }

    @Test
    void measuresStalledWrites() throws RocksDBException {
        Stalls stalls = new Stalls();
        try (RocksEngine engine = (RocksEngine)
                new RocksEngineProvider().open(directory, BUCKETS, CommitSettings.DEFAULTS, stalls, stalls)) {
            append(engine, 0, 10, 1);
            assertThat(stalls.seconds).isEmpty();
            RocksDB db = engine.db();
            db.setOptions(MutableColumnFamilyOptions.builder()
                    .setWriteBufferSize(64 << 10)
                    .build());
            db.pauseBackgroundWork();
            stalls.onStart = db;
            int rows = 10;
            while (stalls.seconds.isEmpty() && rows < 10_000) {
                append(engine, rows, ++rows, rows);
            }
            assertThat(stalls.seconds).containsExactly(2.0);
            assertThat(engine.get(ROWS, Bytes.utf8(Integer.toString(100_000 + rows - 1))))
                    .isNotNull();
        }
    }

    /** Records the stalls. The start of a stall lets RocksDB's paused flushes continue. */
    @SuppressWarnings("NullAway.Init") // set before the first stall
    private static final class Stalls implements Clock, Metrics {
        private final List<Double> seconds = new ArrayList<>();
        private RocksDB onStart;
        private long readings;

        @Override
        public long monotonicNanos() {
            try {
                if (readings == 0) {
                    onStart.continueBackgroundWork();
                }
            } catch (RocksDBException e) {
                throw new AssertionError(e);
            }
            return 2_000_000_000L * readings++;
        }

        @Override
        public long wallMillis() {
            return 0;
        }

        @Override
        public Histogram histogram(String name, String help, double[] buckets, String... labels) {
            assertThat(name).isEqualTo("quorate_rocksdb_write_stall_duration_seconds");
            return seconds::add;
        }

        @Override
        public Counter counter(String name, String help, String... labels) {
            return NONE.counter(name, help, labels);
        }

        @Override
        public void gauge(String name, String help, DoubleSupplier value, String... labels) {}

        @Override
        public void beforeFirstRead(Runnable registration) {}
    }

    @Test
    void freesTheRowsThatOnlyAViewNeededWhenItIsClosed() {
        try (RocksEngine engine = open()) {
            append(engine, 0, 3000, 1);
            engine.flush();
            StorageSnapshot view = engine.snapshot();
            for (int row = 0; row < 2900; row++) {
                engine.write(new WriteBatch().delete(ROWS, Bytes.utf8(Integer.toString(100_000 + row))), 2);
            }
            engine.compact();
            long held = engine.sizeOnDisk();
            view.close();
            Conditions.await("the smaller store", () -> engine.sizeOnDisk() < held / 2);
        }
    }

    /** The defragmentation waits for a thread of RocksDB, and there is none until the store refuses new calls. */
    @Test
    void endsADefragmentationWhenItIsClosed() throws Exception {
        RocksEngine engine = open();
        for (int mark = 1; mark <= 2; mark++) {
            append(engine, 0, 100, mark);
            engine.flush();
        }
        FutureTask<Void> defragmentation = new FutureTask<>(engine::compact, null);
        FutureTask<Void> closing = new FutureTask<>(engine::close, null);
        Env threads = Env.getDefault();
        int merging = threads.getBackgroundThreads(Priority.LOW);
        threads.setBackgroundThreads(0, Priority.LOW);
        try {
            Thread defragmenting = new Thread(defragmentation, "defragmentation");
            defragmenting.start();
            Conditions.await("the merge", () -> !defragmenting.isAlive() || isMerging(defragmenting));
            new Thread(closing, "close").start();
            Conditions.await("the closed gate", () -> engine.gate().isClosed());
        } finally {
            threads.setBackgroundThreads(merging, Priority.LOW);
        }
        closing.get();
        assertThatThrownBy(defragmentation::get).hasCauseInstanceOf(IllegalStateException.class);
        try (RocksEngine reopened = open()) {
            assertThat(reopened.durableMark()).isEqualTo(2);
            assertThat(reopened.db().getLiveFilesMetaData()).hasSize(4);
        }
    }

    private static boolean isMerging(Thread thread) {
        return Arrays.stream(thread.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("compactRange"));
    }
}
