/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.memory.MemoryBudget;
import dev.quorate.api.memory.MemoryShare;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.message.WatchMessages;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.EventType;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RequestOp;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.model.WatchFilter;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.seed.Tally;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.mvcc.Change;
import dev.quorate.mvcc.RevisionChanges;
import dev.quorate.mvcc.StoreFixture;
import dev.quorate.txn.TxnExecutor;
import dev.quorate.watch.WatchModel.Check;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs random sequences of all operations on one thread, and checks every response with {@link WatchModel}. */
class WatchHubModelTest {
    private static final int STEPS = 1500;

    /** The outcomes that need a tiny share. */
    private enum Shortage {
        REFUSAL,
        REVISION_TOO_LARGE
    }

    private final Tally<Check> tally = new Tally<>(Check.class);
    private final Tally<Shortage> shortages = new Tally<>(Shortage.class);
    private final FakeHistory history = new FakeHistory();
    private final ArrayDeque<RevisionChanges> published = new ArrayDeque<>();
    private final List<Client> clients = new ArrayList<>();

    /** If set, the hub reads its history from this store, which receives the same changes. */
    private @Nullable StoreFixture store;

    private int batchRevisionsMax;
    private MemoryBudget memory = new MemoryBudget(1L << 30);
    private int valueLengthMax = 40;

    private final class Client {
        final WatchModel model = new WatchModel(history, batchRevisionsMax, share().limitBytes(), tally);
        final HubStream stream;
        boolean available;
        Consumer<WatchResponse> check = response -> {};

        Client(WatchHub hub) {
            this.stream = hub.open(() -> available = true);
        }

        boolean poll() {
            WatchResponse response = stream.poll();
            if (response == null) {
                available = false;
                return false;
            }
            model.take(response);
            shortages.countIf(
                    Shortage.REVISION_TOO_LARGE, response.cancelReason().contains("previous values"));
            check.accept(response);
            return true;
        }
    }

    @Test
    void everyWatcherReceivesItsEventsWithOneSeed() {
        TestSeed.forEach(1, seed -> run(seed, false));
        TestSeed.forEach(1, seed -> run(seed, true));
        TestSeed.forEach(1, WatchHubModelTest::refusalsWithTinyShare);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    @Tag("slow")
    void everyWatcherReceivesExactlyItsEvents(int group) {
        Tally.requireEach(Check.class, 60, 200, seed -> run(seed + group * 1000L, false));
    }

    @Test
    @Tag("slow")
    void everyWatcherOfRealStoreReceivesExactlyItsEvents() {
        Tally.requireEach(Check.class, 40, 200, seed -> run(seed + 9000, true));
    }

    /** The share holds only a few responses, and the previous values of some revisions exceed it. */
    @Test
    @Tag("slow")
    void everyWatcherReceivesItsEventsOrAnEndWithTinyShare() {
        Tally.requireEach(Shortage.class, 40, 200, WatchHubModelTest::refusalsWithTinyShare);
    }

    private static Tally<Shortage> refusalsWithTinyShare(long seed) {
        WatchHubModelTest test = new WatchHubModelTest();
        test.memory = new MemoryBudget(400_000);
        test.valueLengthMax = 12_000;
        test.run(new Random(seed));
        test.shortages.countIf(Shortage.REFUSAL, test.share().refusals() > 0);
        return test.shortages;
    }

    static LongStream seeds() {
        return TestSeed.range(8);
    }

    /** No watcher reads history here, so a response with several revisions was joined in the queue. */
    @ParameterizedTest
    @MethodSource("seeds")
    void slowReadersGetJoinedRevisionsAndFastOnesDoNot(long seed) {
        Random random = new Random(seed);
        batchRevisionsMax = 2 + random.nextInt(30);
        int fragmentBytes = seed % 2 == 0 ? 300 : 1_000_000;
        WatchHub hub = hub(new WatchSettings(1 << 24, fragmentBytes, batchRevisionsMax, 4, 100, 1 << 20, 100));
        int[] joined = new int[3];
        for (int i = 0; i < joined.length; i++) {
            int index = i;
            Client client = new Client(hub);
            client.check = response -> joined[index] += isJoined(response, fragmentBytes) ? 1 : 0;
            clients.add(client);
        }
        for (int step = 0; step < 400; step++) {
            Client client = clients.get(random.nextInt(clients.size()));
            if (step < 20 || random.nextInt(30) == 0) {
                WatchCreateRequest request = request(random).from(0);
                client.model.created(request, history.revision());
                client.stream.create(request);
            } else if (random.nextInt(20) == 0) {
                client.stream.requestProgress();
                hub.tickProgress(step);
            }
            commit(random);
            hub.onCommitted(List.of(published.remove()));
            while (clients.get(0).poll()) {}
            for (int i = random.nextInt(4); i > 0 && clients.get(1).poll(); i--) {}
        }
        assertThat(hub.catchUp()).isFalse();
        finish(hub);
        assertThat(history.scans).isZero();
        assertThat(joined[0]).as("joined for the fast reader").isZero();
        assertThat(joined[1]).as("joined for the slow reader").isPositive();
        assertThat(joined[2]).as("joined for the reader that starts at the end").isPositive();
    }

    /** Checks the header and size of a response to a synced watcher, and returns whether it has several revisions. */
    private static boolean isJoined(WatchResponse response, int fragmentBytes) {
        if (response.events().isEmpty()) {
            return false;
        }
        long last = response.events().getLast().kv().modRevision();
        assertThat(response.header().revision()).isEqualTo(last);
        if (response.events().getFirst().kv().modRevision() == last) {
            return false;
        }
        ProtoWriter writer = new ProtoWriter(WatchMessages.sizeMax(response));
        WatchMessages.write(writer, response);
        assertThat(writer.toBytes().length()).isLessThan(fragmentBytes);
        return true;
    }

    private MemoryShare share() {
        return memory.share(MemoryBudget.Use.WATCHES);
    }

    private static Tally<Check> run(long seed, boolean real) {
        WatchHubModelTest test = new WatchHubModelTest();
        test.store = real ? new StoreFixture() : null;
        test.run(new Random(seed));
        return test.tally;
    }

    private void run(Random random) {
        for (int i = random.nextInt(20); i > 0; i--) {
            commit(random);
        }
        published.clear();
        batchRevisionsMax = 1 + random.nextInt(4);
        WatchSettings settings = new WatchSettings(
                500 + random.nextInt(50 * valueLengthMax),
                random.nextBoolean() ? 150 + random.nextInt(200) : 1_000_000,
                batchRevisionsMax,
                1 + random.nextInt(8),
                1 + random.nextInt(6),
                1 + random.nextInt(300),
                100);
        WatchHub hub = hub(settings);
        clients.add(new Client(hub));
        for (int step = 0; step < STEPS; step++) {
            step(hub, random, step);
            // One response beyond the limit: four changes with their previous values.
            // Responses without events are limited only by the transports.
            assertThat(share().usedBytes()).isBetween(0L, share().limitBytes() + 8L * valueLengthMax + 40_000);
        }
        published.clear();
        hub.onRestored(source());
        finish(hub);
    }

    private WatchHub hub(WatchSettings settings) {
        return new WatchHub(source(), ResponseHeader::ofRevision, settings, memory, Metrics.NONE, () -> {}, cause -> {
            throw new AssertionError(cause);
        });
    }

    /** Checks that all events arrive, and that all memory is released. */
    private void finish(WatchHub hub) {
        drain(hub);
        for (Client client : clients) {
            for (WatchModel.WatcherState watcher : client.model.watchers.values()) {
                if (tally.applies(Check.NOTHING_MISSING, !watcher.ended)) {
                    assertThat(client.model.expected(watcher, Long.MAX_VALUE)).isEmpty();
                }
            }
        }
        assertThat(share().usedBytes()).isZero();
        clients.forEach(client -> client.stream.close());
        assertThat(memory.share(MemoryBudget.Use.CONNECTIONS).usedBytes()).isZero();
    }

    private void drain(WatchHub hub) {
        boolean more = true;
        for (int round = 0; more; round++) {
            assertThat(round).as("rounds until all watchers have caught up").isLessThan(200_000);
            more = hub.catchUp();
            for (Client client : clients) {
                if (client.available) {
                    more = true;
                    client.poll();
                }
            }
        }
        clients.forEach(client -> assertThat(client.stream.poll()).isNull());
    }

    private void step(WatchHub hub, Random random, int step) {
        Client client = clients.get(random.nextInt(clients.size()));
        int dice = random.nextInt(100);
        if (dice < 25) {
            commit(random);
        } else if (dice < 45) {
            feed(hub, random);
        } else if (dice < 70) {
            for (int i = random.nextInt(6); i > 0 && client.poll(); i--) {}
        } else if (dice < 80) {
            hub.catchUp();
        } else if (dice < 87) {
            WatchCreateRequest request = request(random);
            client.model.created(request, history.revision());
            client.stream.create(request);
        } else if (dice < 91) {
            List<Long> ids = new ArrayList<>(client.model.watchers.keySet());
            long id = ids.isEmpty() ? 77 : ids.get(random.nextInt(ids.size()));
            client.model.canceled(id);
            client.stream.cancel(id);
        } else if (dice < 94) {
            client.stream.requestProgress();
        } else if (dice < 96) {
            hub.tickProgress(step);
        } else if (dice < 97) {
            long compact = 1L + random.nextInt((int) history.revision());
            if (compact > history.compactRevision()) {
                compact(compact);
            }
        } else if (dice < 98) {
            published.clear();
            hub.onRestored(source());
        } else if (clients.size() < 4) {
            clients.add(new Client(hub));
        } else if (random.nextInt(4) == 0) {
            clients.remove(client);
            client.stream.close();
            assertThat(client.stream.poll()).isNull();
        }
    }

    private void feed(WatchHub hub, Random random) {
        List<RevisionChanges> changes = new ArrayList<>();
        for (int i = random.nextInt(4); i >= 0 && !published.isEmpty(); i--) {
            RevisionChanges next = published.poll();
            if (random.nextInt(30) != 0) {
                changes.add(next);
            }
        }
        hub.onCommitted(changes);
    }

    private void commit(Random random) {
        Map<String, String> puts = new TreeMap<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
            String value = random.nextInt(3) == 0 ? "" : "v".repeat(1 + random.nextInt(valueLengthMax));
            puts.put(key(random), value);
        }
        RevisionChanges changes = history.commit(puts);
        published.add(store == null ? changes : commitToStore(store, changes));
    }

    private static RevisionChanges commitToStore(StoreFixture store, RevisionChanges changes) {
        List<RequestOp> ops = new ArrayList<>();
        for (Change change : changes.changes()) {
            Bytes value = KeyValue.decode(change.record()).value();
            ops.add(
                    change.type() == EventType.PUT
                            ? PutRequest.of(change.key(), value)
                            : DeleteRangeRequest.of(KeyRange.single(change.key())));
        }
        store.apply(writer ->
                TxnExecutor.write(writer, new TxnRequest(List.of(), ops, List.of()), ResponseMemory.UNLIMITED));
        List<RevisionChanges> stored = store.store.writer().takeChanges();
        assertThat(stored).containsExactly(changes);
        return stored.get(0);
    }

    private void compact(long revision) {
        if (store != null) {
            store.apply(writer -> writer.compact(new CompactionRequest(revision, false)));
            store.compactStep(5);
        }
        history.compact(revision);
    }

    private WatchHistory source() {
        return store == null ? history : WatchHistory.of(store.store);
    }

    private static String key(Random random) {
        return String.valueOf((char) ('a' + random.nextInt(6)));
    }

    private WatchCreateRequest request(Random random) {
        String key = key(random);
        KeyRange range = switch (random.nextInt(7)) {
            case 0 -> KeyRange.prefix(Bytes.EMPTY);
            case 1 -> new KeyRange(Bytes.utf8(key), KeyRange.FROM_KEY);
            case 2 -> new KeyRange(Bytes.utf8(key), Bytes.utf8(key(random)));
            case 3 -> new KeyRange(Bytes.EMPTY, Bytes.utf8(key));
            case 4 -> KeyRange.prefix(Bytes.utf8(key));
            default -> KeyRange.single(Bytes.utf8(key));
        };
        long start = switch (random.nextInt(5)) {
            case 0, 1 -> 0;
            case 2 -> history.revision() + random.nextInt(20) - 3;
            case 3 -> random.nextInt((int) history.revision() + 1);
            default -> random.nextInt(20) == 0 ? -1 : 1;
        };
        List<WatchFilter> filters = new ArrayList<>();
        if (random.nextInt(5) == 0) {
            filters.add(WatchFilter.NO_PUT);
        }
        if (random.nextInt(5) == 0) {
            filters.add(WatchFilter.NO_DELETE);
        }
        long id = random.nextInt(3) == 0 ? random.nextInt(9) - 2 : 0;
        // Id -1 is valid, but its responses could not be distinguished from those for the whole stream.
        return new WatchCreateRequest(
                range,
                start,
                random.nextBoolean(),
                filters,
                random.nextBoolean(),
                id == -1 ? 0 : id,
                random.nextBoolean());
    }
}
