/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.SortOrder;
import dev.quorate.api.model.SortTarget;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.waiting.Conditions;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Reads concurrently with a writer that also compacts. Every read must see one consistent state. */
class MvccConcurrencyTest {
    private static final KeyRange ALL = new KeyRange(KeyRange.FROM_KEY, KeyRange.FROM_KEY);
    private static final int KEYS = 8;
    private static final int ROUNDS = 1000;
    private static final int READERS = 4;

    private final StoreFixture fixture = new StoreFixture();
    private final AtomicBoolean done = new AtomicBoolean();
    private final CountDownLatch firstReads = new CountDownLatch(READERS);

    /**
     * Each round puts the same value to all keys, in one revision. Every tenth round deletes them first. The compact
     * revision follows closely. Pauses once until each reader has a result, because the writer can outrun them.
     */
    private void write() throws InterruptedException {
        for (int round = 0; round < ROUNDS; round++) {
            if (round == ROUNDS / 10) {
                firstReads.await(30, TimeUnit.SECONDS); // after a timeout, the test reports the reader
            }
            Bytes value = Bytes.utf8("v" + round);
            boolean fresh = round % 10 == 0;
            fixture.apply(writer -> writer.inOneRevision(() -> {
                if (fresh) {
                    writer.deleteRange(DeleteRangeRequest.of(ALL));
                }
                for (int i = 0; i < KEYS; i++) {
                    writer.put(PutRequest.of(Bytes.utf8("k" + i), value));
                }
                return "";
            }));
            if (round % 7 == 3) {
                long revision = fixture.store.revision() - round % 3;
                fixture.apply(writer -> writer.compact(new CompactionRequest(revision, false)));
            }
            if (fixture.store.writer().compactionPending()) {
                fixture.compactStep(20);
                fixture.apply(writer -> "");
            }
        }
    }

    private long read(long seed) {
        Random random = new Random(TestSeed.VALUE + seed);
        long reads = 0;
        long last = 0;
        Conditions.await("the first round", () -> done.get() || fixture.store.revision() >= KEYS + 2);
        while (!done.get()) {
            long revision =
                    random.nextBoolean() ? 0 : Math.max(KEYS + 2L, fixture.store.revision() - random.nextInt(4));
            RangeRequest request = RangeRequest.builder(ALL)
                    .revision(revision)
                    .sort(
                            random.nextBoolean() ? SortTarget.KEY : SortTarget.VALUE,
                            random.nextBoolean() ? SortOrder.NONE : SortOrder.DESCEND)
                    .build();
            RangeResponse response = tryRange(request);
            if (response == null) {
                continue;
            }
            assertThat(response.header().revision()).isGreaterThanOrEqualTo(last);
            last = response.header().revision();
            if (last > KEYS + 1) {
                assertThat(response.kvs()).hasSize(KEYS);
                assertThat(response.count()).isEqualTo(KEYS);
                long mod = response.kvs().get(0).modRevision();
                assertThat(mod).isEqualTo(revision == 0 ? last : revision);
                assertThat(response.kvs())
                        .allMatch(kv -> kv.modRevision() == mod
                                && kv.value().equals(response.kvs().get(0).value()));
            }
            if (++reads == 1) {
                firstReads.countDown();
            }
        }
        return reads;
    }

    private @Nullable RangeResponse tryRange(RangeRequest request) {
        try {
            return fixture.store.range(request);
        } catch (EtcdException e) {
            assertThat(e.is(EtcdError.COMPACTED)).isTrue();
            return null;
        }
    }

    /** Two hashes of the same revision and compact revision must be equal, whenever they are calculated. */
    private long hash() {
        long hashes = 0;
        while (!done.get()) {
            try {
                HashKvResponse one = fixture.store.hashKv(0);
                HashKvResponse other = fixture.store.hashKv(one.hashRevision());
                if (one.compactRevision() == other.compactRevision()) {
                    assertThat(other.hash()).isEqualTo(one.hash());
                    if (++hashes == 1) {
                        firstReads.countDown();
                    }
                }
                List<Change> changes = new ArrayList<>();
                fixture.store.changes(one.hashRevision(), one.hashRevision(), changes::add);
                if (one.hashRevision() > KEYS + 1) {
                    assertThat(changes.stream().filter(change -> change.sub() == changes.size() - 1))
                            .hasSize(1);
                }
            } catch (EtcdException e) {
                assertThat(e.is(EtcdError.COMPACTED)).isTrue();
            }
        }
        return hashes;
    }

    @Test
    void everyReadSeesOneConsistentState() throws Exception {
        for (int i = 0; i < KEYS; i++) {
            fixture.put("k" + i, "before"); // so that all keys exist at every revision that is read
        }
        ExecutorService executor = Executors.newFixedThreadPool(READERS);
        try {
            List<Future<Long>> readers = new ArrayList<>();
            for (long seed = 1; seed < READERS; seed++) {
                long one = seed;
                readers.add(executor.submit(() -> read(one)));
            }
            readers.add(executor.submit(this::hash));
            try {
                write();
            } finally {
                done.set(true);
            }
            for (Future<Long> reader : readers) {
                assertThat(reader.get()).isPositive();
            }
        } finally {
            executor.shutdownNow();
        }
    }
}
