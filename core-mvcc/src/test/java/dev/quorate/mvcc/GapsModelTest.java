/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.text.FailureText;
import dev.quorate.txn.TxnExecutor;
import dev.quorate.watch.HubStream;
import dev.quorate.watch.WatchHistory;
import dev.quorate.watch.WatchHub;
import dev.quorate.watch.WatchSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * Two replicas apply one log with jumps, and are compared with a list of the existing revisions. One applies batches,
 * removes no compacted record and serves watches. The other applies single entries, and is often loaded from its rows.
 */
class GapsModelTest {
    private static final Bytes KEY = Bytes.utf8("k");
    private static final KeyRange ALL = KeyRange.prefix(Bytes.EMPTY);

    private enum Case {
        REFUSED_GAP,
        ACCEPTED_GAP,
        ADJACENT_JUMPS,
        LOADED_DURING_COMPACTION,
        LOADED_FROM_SAVED_INDEX,
        WAITING_WATCH_ENDED,
        WATCH_CROSSED_GAP,
        PROGRESS_AT_JUMP
    }

    @Test
    void replicasAndWatchesFollowTheModel() {
        Tally.requireEach(Case.class, 12, 200, seed -> new Run(seed).run());
    }

    private static final class Run {
        private final Tally<Case> tally = new Tally<>(Case.class);
        private final Random random;
        private final boolean refuses;
        private final StoreFixture serving = new StoreFixture();
        private final StoreFixture loading = new StoreFixture(new JournalEngine());
        private final MemoryIndexFile file = new MemoryIndexFile();
        private final WatchHistory history = WatchHistory.of(serving.store);
        private final WatchHub hub;
        private final List<Client> clients = new ArrayList<>();

        /** For each existing revision, the mod revision of the key; 0 if it is absent. */
        private final TreeMap<Long, Long> states = new TreeMap<>();

        private final TreeSet<Long> writes = new TreeSet<>();
        private long compacted = -1;

        Run(long seed) {
            random = new Random(seed);
            refuses = seed % 4 != 0;
            states.put(1L, 0L);
            if (refuses) {
                serving.store.refuseSkipped();
                loading.store.refuseSkipped();
            }
            WatchSettings small = new WatchSettings(2000, 1 << 20, 2, 4, 1 + random.nextInt(3), 1 << 20, 1000);
            hub = new WatchHub(
                    history,
                    ResponseHeader::ofRevision,
                    small,
                    new MemoryBudget(1L << 32),
                    Metrics.NONE,
                    () -> {},
                    failure -> {
                        throw new AssertionError(failure);
                    });
        }

        Tally<Case> run() throws IOException {
            for (int round = 0; round < 30; round++) {
                Client current = new Client(0);
                clients.add(new Client(anyRevision()));
                serving.apply(this::applyBatch);
                clients.add(new Client(anyRevision()));
                dispatch(current);
                reload();
                compare(serving.store);
                compare(loading.store);
            }
            for (boolean busy = true; busy; ) {
                busy = hub.catchUp();
                for (Client client : clients) {
                    busy |= client.read();
                }
            }
            clients.forEach(Client::requireComplete);
            return tally;
        }

        /** Returns a revision near a recent one. It may be compacted, skipped or in the future. */
        private long anyRevision() {
            List<Long> recent = states.descendingKeySet().stream().limit(8).toList();
            return Math.max(1, recent.get(random.nextInt(recent.size())) + random.nextInt(-2, 5));
        }

        private long stateAt(long revision) {
            return Objects.requireNonNull(states.floorEntry(revision)).getValue();
        }

        private long gapEnd(long revision) {
            Long next = states.ceilingKey(revision);
            return revision < 1 || next == null || next == revision ? 0 : next;
        }

        private String expectedAt(long revision) {
            if (revision > states.lastKey()) {
                return EtcdError.FUTURE_REV.text();
            }
            boolean skipped = revision > compacted && gapEnd(revision) != 0;
            tally.countIf(refuses ? Case.REFUSED_GAP : Case.ACCEPTED_GAP, skipped);
            return revision < compacted || (skipped && refuses) ? EtcdError.COMPACTED.text() : "";
        }

        private static String outcome(Runnable call) {
            try {
                call.run();
                return "";
            } catch (EtcdException e) {
                return FailureText.of(e);
            }
        }

        private boolean applyToBoth(MvccWriter batched, String expected, Consumer<MvccWriter> entry) {
            assertThat(outcome(() -> entry.accept(batched))).isEqualTo(expected);
            String single = loading.apply(writer -> outcome(() -> entry.accept(writer)));
            assertThat(single).isEqualTo(expected);
            return expected.isEmpty();
        }

        private boolean applyBatch(MvccWriter batched) {
            for (int left = random.nextInt(6); left >= 0; left--) {
                long last = states.lastKey();
                long at = anyRevision();
                int kind = random.nextInt(12);
                if (kind < 3) {
                    long target = last + (kind == 0 ? 22_000_000_000_000L : random.nextInt(2, 6));
                    applyToBoth(batched, "", writer -> writer.jump(target));
                    tally.countIf(Case.ADJACENT_JUMPS, gapEnd(last - 1) != 0);
                    states.put(target, stateAt(last));
                } else if (kind == 3) {
                    String expected = at == compacted ? EtcdError.COMPACTED.text() : expectedAt(at);
                    if (applyToBoth(batched, expected, writer -> writer.compact(new CompactionRequest(at, false)))) {
                        compacted = at;
                    }
                } else if (kind == 4 && stateAt(last) != 0) {
                    applyToBoth(batched, "", writer -> writer.deleteRange(DeleteRangeRequest.of(ALL)));
                    states.put(last + 1, 0L);
                    writes.add(last + 1);
                } else {
                    TxnRequest txn = new TxnRequest(List.of(), List.of(PutRequest.of(KEY, KEY), readAt(at)), List.of());
                    if (applyToBoth(
                            batched,
                            expectedAt(at),
                            writer -> TxnExecutor.write(writer, txn, ResponseMemory.UNLIMITED))) {
                        states.put(last + 1, last + 1);
                        writes.add(last + 1);
                    }
                }
            }
            return true;
        }

        private static RangeRequest readAt(long revision) {
            return RangeRequest.builder(ALL).revision(revision).build();
        }

        private void dispatch(Client current) {
            List<RevisionChanges> changes = serving.store.writer().takeChanges();
            clients.add(current);
            clients.forEach(client -> client.stream.requestProgress());
            if (random.nextInt(4) == 0) { // the dispatcher's queue was full
                changes.removeIf(any -> random.nextBoolean());
                hub.onCommitted(changes);
                hub.onRestored(history);
            } else {
                for (RevisionChanges revision : changes) {
                    hub.onCommitted(List.of(revision));
                    current.read();
                }
                // A synced watcher needs no history, so even a compaction within the batch spares it.
                assertThat(current.next).isEqualTo(states.lastKey() + 1);
            }
            for (int scans = random.nextInt(8); scans > 0; scans--) {
                hub.catchUp();
            }
            clients.stream().filter(any -> random.nextInt(4) == 0).forEach(Client::read);
        }

        private void reload() throws IOException {
            for (int steps = random.nextInt(6); steps > 0; steps--) {
                loading.compactStep(2);
            }
            tally.countIf(Case.LOADED_DURING_COMPACTION, loading.store.writer().compactionPending());
            if (random.nextBoolean()) {
                loading.store.writer().takeChanges();
                loading.store.writer().replace(() -> {});
                return;
            }
            SavedIndex saved = new SavedIndex(loading.engine, loading.leases, file);
            tally.countIf(Case.LOADED_FROM_SAVED_INDEX, saved.revision() != 0);
            Objects.requireNonNull(saved.copy()).save();
            loading.store = saved.store();
            if (refuses) {
                loading.store.refuseSkipped();
            }
        }

        private void compare(MvccStore store) {
            long at = anyRevision();
            String expected = expectedAt(at);
            assertThat(outcome(() -> store.range(readAt(at)))).isEqualTo(expected);
            if (expected.isEmpty()) {
                assertThat(store.range(readAt(at)).kvs())
                        .map(KeyValue::modRevision)
                        .isEqualTo(stateAt(at) == 0 ? List.of() : List.of(stateAt(at)));
            }
            if (at > compacted) { // a replica may remember the hash of a compaction
                assertThat(outcome(() -> store.hashKv(at))).isEqualTo(expected);
            }
            if (states.size() > writes.size() + 1) { // as in etcd, hashes may differ while the index has no key
                assertThat(store.hashKv(0)).isEqualTo(serving.store.hashKv(0));
            }
            assertThat(store.gaps().endOf(at)).isEqualTo(at > compacted ? gapEnd(at) : 0);
            List<Long> retained =
                    List.copyOf(states.tailMap(Math.max(1, compacted), false).descendingKeySet());
            assertThat(store.historyLength()).isEqualTo(retained.size());
            for (int age = 0; age < retained.size(); age++) {
                assertThat(store.gaps().back(store.revision(), age)).isEqualTo(retained.get(age));
                assertThat(store.gaps().count(retained.get(age), store.revision()))
                        .isEqualTo(age);
            }
            List<Long> changed = new ArrayList<>();
            store.changes(compacted + 1, Long.MAX_VALUE, change -> changed.add(change.main()));
            assertThat(changed).isEqualTo(List.copyOf(writes.tailSet(compacted + 1)));
        }

        /** A stream with one watcher. */
        private final class Client {
            private final HubStream stream = hub.open(() -> {});
            private final long created = states.lastKey();
            private final long start;
            private long next;
            private boolean ended;

            Client(long from) {
                start = from == 0 ? created + 1 : from;
                next = start;
                stream.create(new WatchCreateRequest(ALL, from, false, List.of(), true, 0, false));
            }

            private boolean isLost() {
                return refuses && gapEnd(start - 1) > start;
            }

            boolean read() {
                boolean any = false;
                for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
                    any = true;
                    assertThat(ended).isFalse();
                    if (response.canceled()) {
                        ended = true;
                        assertThat(response.compactRevision())
                                .isGreaterThan(next)
                                .isLessThanOrEqualTo(Math.max(compacted, isLost() ? gapEnd(start) : 0));
                        tally.countIf(Case.WAITING_WATCH_ENDED, isLost() && start > created);
                    } else if (!response.created()) {
                        assertThat(isLost()).isFalse();
                        advance(response);
                    }
                }
                return any;
            }

            private void advance(WatchResponse response) {
                long header = response.header().revision();
                assertThat(gapEnd(header)).isZero();
                for (Event event : response.events()) {
                    long revision = event.kv().modRevision();
                    assertThat(revision).isEqualTo(writes.ceiling(next));
                    if (revision > compacted) {
                        KeyValue previous = event.prevKv();
                        assertThat(previous == null ? 0 : previous.modRevision())
                                .isEqualTo(stateAt(revision - 1));
                    }
                    tally.countIf(Case.WATCH_CROSSED_GAP, revision > next);
                    next = revision + 1;
                }
                if (response.events().isEmpty()) {
                    assertThat(writes.subSet(next, header + 1)).isEmpty();
                    tally.countIf(Case.PROGRESS_AT_JUMP, header > next);
                    next = header + 1;
                }
            }

            void requireComplete() {
                assertThat(ended || (!isLost() && writes.ceiling(next) == null)).isTrue();
            }
        }
    }
}
