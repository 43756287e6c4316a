/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.txn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.HashKvResponse;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.Revision;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.text.FailureText;
import dev.quorate.mvcc.Change;
import dev.quorate.mvcc.MvccWriter;
import dev.quorate.mvcc.RevisionChanges;
import dev.quorate.mvcc.StoreFixture;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the store with a model over random histories: responses, reads at old revisions, and hashes. */
class StoreModelTest {
    private static final int ENTRIES = 250;

    private final StoreFixture fixture = new StoreFixture();
    private final StoreModel model = new StoreModel();
    private final TxnChecks checks = new TxnChecks(128);
    private final List<Change> changes = new ArrayList<>();
    private final Tally<Check> tally = new Tally<>(Check.class);
    private long previousCompact = -1;

    /** The conditional rules. */
    private enum Check {
        TRANSACTION,
        REVOKED_KEYS,
        COMPACTION,
        RECORD,
        HASH,
        COMPACTION_HASH,
        COMPACTED_HASH,
        FUTURE_HASH,
        HISTORY
    }

    @Test
    void matchesModelOverRandomHistoriesWithOneSeed() {
        run(TestSeed.VALUE);
    }

    @Test
    @Tag("slow")
    void matchesModelOverRandomHistories() {
        Tally.requireEach(Check.class, 25, 100, seed -> new StoreModelTest().run(seed));
    }

    private Tally<Check> run(long seed) {
        RandomRequests requests = new RandomRequests(new Random(seed));
        for (int entry = 0; entry < ENTRIES; ) {
            WriteBatch batch = new WriteBatch();
            MvccWriter writer = fixture.store.writer();
            writer.begin(batch);
            boolean compacts = requests.chance(8);
            for (int i = requests.below(4); i >= 0 && !compacts; i--, entry++) {
                change(requests, writer);
            }
            if (compacts) {
                compact(requests, writer);
                entry++;
            }
            long revision = fixture.store.revision();
            RangeRequest read = requests.range(model.revision());
            assertThat(outcome(() -> writer.view().range(read)))
                    .as("seed %d, unpublished %s", seed, read)
                    .isEqualTo(outcome(() -> model.range(read)));
            assertThat(fixture.store.revision()).isEqualTo(revision);
            fixture.write(batch);
            writer.publish();
            for (RevisionChanges one : writer.takeChanges()) {
                changes.addAll(one.changes());
            }
            endCompaction();
            if (requests.chance(3)) {
                fixture.reopen();
                model.compactHashes.clear();
            }
            compare(seed, requests);
        }
        compareHistory(seed);
        return tally;
    }

    private void change(RandomRequests requests, MvccWriter writer) {
        int kind = requests.below(20);
        if (kind < 8) {
            var put = requests.put();
            assertThat(outcome(() -> writer.put(put))).isEqualTo(outcome(() -> model.put(put)));
        } else if (kind < 11) {
            var delete = requests.delete();
            assertThat(outcome(() -> writer.deleteRange(delete))).isEqualTo(outcome(() -> model.delete(delete)));
        } else if (kind < 17) {
            TxnRequest txn = requests.txn(model.revision(), 2);
            Object refused = outcome(() -> {
                checks.check(txn);
                return "";
            });
            if (tally.applies(Check.TRANSACTION, "".equals(refused))) {
                assertThat(outcome(() -> TxnExecutor.write(writer, txn, ResponseMemory.UNLIMITED)))
                        .as(txn.toString())
                        .isEqualTo(outcome(() -> model.txn(txn)));
            }
        } else {
            long lease = 1L + requests.below(3);
            if (model.leases.add(lease)) {
                fixture.leases.grant(lease);
            } else {
                Set<Bytes> keys = model.keysOf(lease);
                tally.countIf(Check.REVOKED_KEYS, !keys.isEmpty());
                assertThat(fixture.leases.attached().get(lease)).isEqualTo(keys);
                assertThat(writer.deleteKeys(new TreeSet<>(keys).descendingSet()))
                        .isEqualTo(keys.size());
                fixture.leases.revoke(lease);
                model.revoke(lease);
            }
        }
        assertThat(writer.view().revision()).isEqualTo(model.revision());
    }

    private void compact(RandomRequests requests, MvccWriter writer) {
        long revision = requests.below((int) model.revision() + 2) - 1L;
        long previous = model.compactRevision;
        Object outcome = outcome(() -> {
            writer.compact(new CompactionRequest(revision, false));
            return "";
        });
        assertThat(outcome).isEqualTo(outcome(() -> {
            model.compact(revision);
            return "";
        }));
        if ("".equals(outcome)) {
            previousCompact = previous;
        }
    }

    private void endCompaction() {
        if (tally.applies(Check.COMPACTION, fixture.store.writer().compactionPending())) {
            assertThat(fixture.store.compactRevision()).isEqualTo(model.compactRevision);
            fixture.compactAll();
            model.compacted(model.compactRevision, previousCompact);
        }
        assertThat(fixture.store.writer().compactedRevision()).isEqualTo(model.compactRevision);
    }

    private void compare(long seed, RandomRequests requests) {
        assertThat(fixture.store.revision()).as("seed %d", seed).isEqualTo(model.revision());
        assertThat(fixture.store.compactRevision()).isEqualTo(model.compactRevision);
        for (int i = 0; i < 6; i++) {
            RangeRequest range = requests.range(model.revision());
            assertThat(outcome(() -> fixture.store.range(range)))
                    .as("seed %d, %s", seed, range)
                    .isEqualTo(outcome(() -> model.range(range)));
            assertThat(fixture.store.count(range.range()))
                    .isEqualTo(model.range(RangeRequest.builder(range.range())
                                    .countOnly(true)
                                    .build())
                            .count());
        }
        long at = Math.max(1, requests.below((int) model.revision() + 1));
        Bytes key = requests.key();
        KeyValue expected =
                at < model.compactRevision ? null : model.states.get((int) at).get(key);
        tally.countIf(Check.RECORD, expected != null);
        assertThat(fixture.store.recordAt(key, at)).isEqualTo(expected == null ? null : expected.encode());
        compareHash(seed, requests.below((int) model.revision() + 2));
        compareHash(seed, model.compactRevision);
    }

    private void compareHash(long seed, long revision) {
        Object expected;
        int[] cached = model.compactHashes.get(revision);
        if (cached != null) {
            tally.count(Check.COMPACTION_HASH);
            expected = List.of(cached[0], (long) cached[1], revision);
        } else {
            long upTo = revision == 0 ? model.revision() : revision;
            expected = List.of(model.hash(model.compactRevision, upTo), model.compactRevision, upTo);
            if (tally.applies(Check.COMPACTED_HASH, revision > 0 && revision < model.compactRevision)) {
                expected = "etcdserver: mvcc: required revision has been compacted";
            } else if (tally.applies(Check.FUTURE_HASH, revision > model.revision())) {
                expected = "etcdserver: mvcc: required revision is a future revision";
            }
        }
        Object outcome = outcome(() -> {
            HashKvResponse hash = fixture.store.hashKv(revision);
            assertThat(hash.header().revision()).isEqualTo(model.revision());
            return List.of(hash.hash(), hash.compactRevision(), hash.hashRevision());
        });
        tally.countIf(Check.HASH, cached == null && expected instanceof List);
        assertThat(outcome).as("seed %d, hash at %d", seed, revision).isEqualTo(expected);
    }

    private void compareHistory(long seed) {
        long from = Math.max(1, model.compactRevision);
        List<Change> stored = new ArrayList<>();
        fixture.store.changes(from, Long.MAX_VALUE - 1, stored::add);
        // Compaction also removes puts at the compact revision itself, if the same transaction deleted the key
        // afterwards.
        Set<Revision> kept = model.rows.stream()
                .map(row -> new Revision(row.main(), row.sub()))
                .collect(Collectors.toSet());
        tally.countIf(Check.HISTORY, !stored.isEmpty());
        assertThat(stored)
                .as("seed %d", seed)
                .isEqualTo(changes.stream()
                        .filter(change ->
                                change.main() >= from && kept.contains(new Revision(change.main(), change.sub())))
                        .toList());
        RangeResponse all = fixture.store.range(RangeRequest.of(KeyRange.prefix(Bytes.EMPTY)));
        assertThat(all.kvs())
                .isEqualTo(List.copyOf(model.states.get((int) model.revision()).values()));
    }

    private static Object outcome(Supplier<?> question) {
        try {
            return question.get();
        } catch (EtcdException e) {
            return FailureText.of(e);
        }
    }
}
