/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.client.FakeChannel.State;
import dev.quorate.recipe.LeaseKeeper;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Writes, reads, watches and renews while members fail in every way. The seed decides all that happens. */
@Timeout(120)
class RandomFaultsTest {
    private static final int SEEDS = Integer.getInteger("client.seeds", 50);
    private static final List<String> KEYS = List.of("x", "y", "z");

    @Test
    @Tag("slow")
    void appliesNoWriteTwiceAndMissesNoEvent() {
        TestSeed.forEach(SEEDS, seed -> new Run(seed).check());
    }

    @Test
    void appliesNoWriteTwiceAndMissesNoEventWithOneSeed() {
        TestSeed.forEach(1, seed -> new Run(seed).check());
    }

    private static final class Run {
        private final FakeCluster cluster = new FakeCluster();
        private final RemoteServices client = cluster.clientWithUser();
        private final Map<Bytes, CompletableFuture<PutResponse>> writes = new LinkedHashMap<>(); // by value
        private final List<CompletableFuture<?>> others = new ArrayList<>();
        private final WatchStream stream = client.watches().open(() -> {});
        private final Map<Long, Long> createdAt = new HashMap<>(); // by watcher, like the next two
        private final Map<Long, List<Long>> revisions = new HashMap<>();
        private final Map<Long, String> ends = new HashMap<>();
        private final Set<Long> canceled = new HashSet<>();
        private final List<LeaseKeeper> keepers = new ArrayList<>();
        private final Random random;
        private long watchers;

        Run(long seed) {
            random = new Random(seed);
        }

        void check() {
            for (int step = 0; step < 300; step++) {
                act();
                if (random.nextInt(4) == 0) {
                    disturb();
                }
                cluster.time.pass(random.nextInt(10) == 0 ? random.nextInt(2000) : random.nextInt(3));
                keepers.forEach(keeper -> assertThat(!keeper.isHeld() || cluster.leaseExists(keeper.id()))
                        .as("held lease exists")
                        .isTrue());
            }
            boolean heals = random.nextBoolean();
            if (heals) {
                cluster.setAll(State.UP);
                cluster.time.pass(20_000);
                poll();
                assertThat(createdAt).hasSize((int) watchers);
                assertThat(ends.keySet()).isEqualTo(canceled);
            }
            client.close();
            keepers.forEach(LeaseKeeper::close);
            assertThat(writes.values()).allMatch(Future::isDone);
            assertThat(others).allMatch(Future::isDone);
            poll();
            assertThat(ends.keySet()).isEqualTo(createdAt.keySet());
            cluster.setAll(State.UP); // a frozen member now serves what it has received
            cluster.time.pass(300);
            assertThat(cluster.time.pendingTasks()).isZero();
            assertThat(cluster.members.values())
                    .allMatch(member -> member.open().isEmpty());
            checkWrites();
            createdAt.keySet().forEach(id -> checkEvents(id, heals && !canceled.contains(id)));
        }

        private static String keyOf(long number) {
            return KEYS.get((int) (number % KEYS.size()));
        }

        private void act() {
            int choice = random.nextInt(40);
            if (choice < 20) {
                Bytes value = Bytes.utf8("write " + writes.size());
                writes.put(value, client.kv().put(PutRequest.of(Bytes.utf8(keyOf(choice)), value)));
            } else if (choice < 25) {
                others.add(client.withoutTimeLimit().kv().range(RangeRequest.of(Bytes.utf8("x"))));
            } else if (choice < 27) {
                watchers++;
                stream.create(WatchTest.request(keyOf(watchers), watchers));
            } else if (choice == 27 && watchers > 0) {
                long id = 1 + random.nextLong(watchers);
                canceled.add(id);
                stream.cancel(id);
            } else if (choice == 28) {
                others.add(LeaseKeeper.grant(client.leases(), FakeCluster.TTL_SECONDS, cluster.time)
                        .thenAccept(keepers::add));
            } else if (choice == 29) {
                stream.requestProgress();
            } else if (choice == 30) {
                cluster.notifyProgress();
            } else {
                poll();
            }
        }

        private void disturb() {
            FakeChannel member = List.of(cluster.a, cluster.b, cluster.c).get(random.nextInt(3));
            switch (random.nextInt(8)) {
                case 0 -> cluster.expireTokens();
                case 1 -> member.script.add(call -> call.end(FakeChannel.unavailable("refused stream"), true));
                case 2 -> member.open().forEach(call -> call.end(EtcdError.TIMEOUT.exception(), false));
                case 3, 4 -> member.set(State.values()[random.nextInt(State.values().length)]);
                default -> member.set(State.UP);
            }
        }

        private void poll() {
            for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
                long id = response.watchId();
                if (id < 0) {
                    continue;
                }
                assertThat(ends).doesNotContainKey(id);
                assertThat(response.created()).isEqualTo(!createdAt.containsKey(id));
                createdAt.putIfAbsent(id, response.header().revision());
                List<Long> seen = revisions.computeIfAbsent(id, key -> new ArrayList<>());
                response.events().forEach(event -> seen.add(event.kv().modRevision()));
                if (response.canceled()) {
                    ends.put(id, response.cancelReason());
                }
            }
        }

        private void checkWrites() {
            List<Bytes> applied = cluster.history.stream().map(KeyValue::value).toList();
            assertThat(applied).doesNotHaveDuplicates();
            writes.forEach((value, write) -> {
                if (!write.isCompletedExceptionally()) {
                    assertThat(applied).contains(value);
                } else if (!cluster.failure(write, 0).isOutcomeUnknown()) {
                    assertThat(applied).doesNotContain(value);
                }
            });
        }

        private void checkEvents(long id, boolean complete) {
            List<Long> expected = cluster.history.stream()
                    .filter(kv ->
                            kv.key().equals(Bytes.utf8(keyOf(id))) && kv.modRevision() > createdAt.getOrDefault(id, 0L))
                    .map(KeyValue::modRevision)
                    .toList();
            List<Long> seen = revisions.getOrDefault(id, List.of());
            assertThat(seen)
                    .isEqualTo(
                            complete
                                    ? expected
                                    : expected.stream().limit(seen.size()).toList());
        }
    }
}
