/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.ShardTask;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The threads, holds and messages of shards. {@code ShardSimulation} checks their assignment. */
abstract class ShardCases extends QuorateCases {
    private static final Duration HOUR = Duration.ofHours(1);

    private final Quorate client = another(builder -> builder.ttl(HOUR));
    private final Quorate first = client.namespace(prefix);
    private final Quorate second = another(builder -> builder.ttl(HOUR)).namespace(prefix);
    private final Map<Integer, Hold> ofFirst = new ConcurrentHashMap<>();
    private final Map<Integer, Hold> ofSecond = new ConcurrentHashMap<>();

    ShardCases(QuorateContract target) {
        super(target);
    }

    private static ShardTask idle(Map<Integer, Hold> working) {
        return (shard, hold) -> {
            working.put(shard, hold);
            try {
                new CountDownLatch(1).await();
            } finally {
                working.remove(shard);
            }
        };
    }

    private LibraryLog log() {
        return new LibraryLog("the shard worker of \"" + prefix);
    }

    @ParameterizedTest
    @EnumSource
    void theNextOwnerBeginsAfterTheLastWrite(StopCases.Closed closed) {
        try (LibraryLog log = log()) {
            Subscription leaving = first.shard("jobs", 4, (shard, hold) -> {
                ofFirst.put(shard, hold);
                while (!Thread.currentThread().isInterrupted()) {
                    first.txn().when(hold.guard()).then(Txn.put("busy", "")).commit();
                }
                first.txn()
                        .when(hold.guard())
                        .then(Txn.put("jobs/" + shard, "saved"))
                        .commit();
            });
            await("four tasks", () -> ofFirst.size() == 4);
            Map<Integer, String> found = new ConcurrentHashMap<>();
            second.shard("jobs", 4, (shard, hold) -> {
                found.put(shard, second.get("jobs/" + shard).map(Entry::text).orElse("nothing"));
                hold.publish("second");
                idle(ofSecond).run(shard, hold);
            });
            await("two moves", () -> ofSecond.size() == 2);
            switch (closed) {
                case CAMPAIGN -> leaving.close();
                case NAMESPACE -> first.close();
                case STORE -> client.close();
            }
            await("all moves", () -> ofSecond.size() == 4);

            assertThat(found.values()).containsOnly("saved");
            assertThat(second.keys("jobs/")).hasSize(4);
            assertThat(second.shardOwners("jobs")).hasSize(4).allSatisfy((shard, entry) -> {
                assertThat(entry.text()).isEqualTo("second");
                assertThat(ofFirst.get(shard)).matches(hold -> hold.token() < entry.createRevision() && !hold.isHeld());
            });
            assertThat(second.shardOwners("jobs").values().stream()
                            .map(Entry::lease)
                            .distinct())
                    .hasSize(1);
            assertThat(log.records).isEmpty();
        }
    }

    @Test
    void aFailedTaskStartsAgainWithItsToken() throws InterruptedException {
        try (LibraryLog log = log()) {
            BlockingQueue<Hold> holds = new LinkedBlockingQueue<>();
            AtomicBoolean failed = new AtomicBoolean();
            Subscription work = first.shard("jobs", 1, (shard, hold) -> {
                holds.add(hold);
                if (!failed.getAndSet(true)) {
                    throw new IllegalStateException("no input");
                }
                idle(ofFirst).run(shard, hold);
            });
            Hold earlier = holds.take();
            assertThat(holds.take().token()).isEqualTo(earlier.token());
            assertThat(earlier.isHeld()).isFalse();
            assertThat(log.next().getMessage()).contains("shard 0 again", "no input");
            work.close();
            get(work.ended().toCompletableFuture());
            assertThat(first.keys("")).containsExactly("jobs.shards/count");
        }
    }

    @Test
    void aShardReturnsWithAHigherTokenAfterItsHoldHasEnded() throws InterruptedException {
        BlockingQueue<Hold> holds = new LinkedBlockingQueue<>();
        first.shard("jobs", 1, (shard, hold) -> {
            holds.add(hold);
            idle(ofFirst).run(shard, hold);
        });
        Hold overwritten = holds.take();
        second.put(second.shardOwners("jobs").firstEntry().getValue().key(), "by an operator");
        get(overwritten.lost().toCompletableFuture());
        assertThatExceptionOfType(HoldLostException.class).isThrownBy(() -> overwritten.publish("late"));
        Hold expired = holds.take().expireAfter(Duration.ofMillis(1));
        get(expired.lost().toCompletableFuture());
        Hold closed = holds.take();
        closed.close();
        Hold last = holds.take();

        assertThat(new long[] {overwritten.token(), expired.token(), closed.token(), last.token()})
                .isSorted()
                .doesNotHaveDuplicates();
        assertThat(second.txn().when(closed.guard()).commit().succeeded()).isFalse();
        assertThat(second.txn().when(last.guard()).commit().succeeded()).isTrue();
    }

    @Test
    void theInterruptOfALostTaskIsNotLoggedAsItsFailure() {
        try (LibraryLog log = log()) {
            first.shard("jobs", 32, idle(ofFirst));
            await("all tasks", () -> ofFirst.size() == 32);
            Map<Integer, Hold> lost = Map.copyOf(ofFirst);
            second.deletePrefix("jobs.shards/owners/");
            await(
                    "new tasks",
                    () -> ofFirst.values().stream()
                                    .filter(hold -> !lost.containsValue(hold))
                                    .count()
                            == 32);
            assertThat(log.records)
                    .isNotEmpty()
                    .allMatch(each -> each.getMessage().contains("has lost shard"));
        }
    }

    @Test
    @Tag("slow")
    void aHungTaskKeepsOnlyItsOwnShard() throws InterruptedException {
        Quorate impatient = another(builder -> builder.ttl(HOUR).timeLimit(Duration.ofSeconds(2)));
        CompletableFuture<Boolean> freed = new CompletableFuture<>();
        try (LibraryLog log = log()) {
            Subscription stuck = impatient.shard(key("jobs"), 3, (shard, hold) -> {
                try {
                    idle(ofFirst).run(shard, hold);
                } finally {
                    if (shard == 0) {
                        freed.join();
                    }
                }
            });
            await("three tasks", () -> ofFirst.size() == 3);
            second.shard("jobs", 3, idle(ofSecond));
            stuck.close();
            await("two moves", () -> ofSecond.size() == 2);
            assertThat(log.next().getMessage()).contains("delays shard 0");
            assertThat(ofSecond).containsOnlyKeys(1, 2);

            freed.complete(true);
            await("the last move", () -> ofSecond.size() == 3);
            get(stuck.ended().toCompletableFuture());
        } finally {
            freed.complete(true);
        }
    }

    @Test
    void anotherCountWaitsAndSaysSo() throws InterruptedException {
        try (LibraryLog log = log()) {
            Subscription former = first.shard("jobs", 2, idle(ofFirst));
            await("two tasks", () -> ofFirst.size() == 2);
            second.shard("jobs", 3, idle(ofSecond));
            assertThat(log.next().getMessage()).contains("waits with its count of 3", "count 2");
            assertThat(ofSecond).isEmpty();
            former.close();
            await("three tasks", () -> ofSecond.size() == 3);
        }
    }

    @Test
    void aTaskMayCloseItsSubscription() {
        CompletableFuture<Subscription> own = new CompletableFuture<>();
        own.complete(first.shard("jobs", 3, (_, _) -> own.join().close()));
        get(own.join().ended().toCompletableFuture());
        await("the release of all shards", () -> second.shardOwners("jobs").isEmpty());
    }

    @Test
    void rejectsACountOutOfRange() {
        for (int count : new int[] {-1, 0, 1025}) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> first.shard("jobs", count, idle(ofFirst)))
                    .withMessageContaining("between 1 and 1024");
        }
    }
}
