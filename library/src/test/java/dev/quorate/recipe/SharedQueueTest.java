/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.seed.TestSeed;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients with many keys, which share their reads, in virtual time. The TTL is 10 s. */
class SharedQueueTest {
    private static final Bytes NAME = Bytes.utf8("m");

    private LeasedStore store = new LeasedStore();

    private Claims client() {
        ClaimPool pool = ClaimPool.of(store.services, store);
        return new Claims(store, 10, true, new WorkLog(store, null), pool, new Turns(store).place());
    }

    private Claim enter(Claims client, Role role) {
        return client.enqueue(store.services, NAME, role, Bytes.EMPTY);
    }

    private List<Claim> enter(Claims client, Role role, int count) {
        return Stream.generate(() -> enter(client, role)).limit(count).toList();
    }

    /** Returns the requests, keys and events that a crowd costs. */
    private long cost(String crowd, int count) {
        store = new LeasedStore();
        Claims client = client();
        Claim writer = enter(client(), Role.LOCK);
        if (!crowd.equals("behind a writer")) {
            writer.release();
        }
        List<Runnable> answers = Stream.generate(() -> store.delayNextAnswer("txn"))
                .limit(crowd.equals("at once") ? count : 0)
                .toList();
        List<Claim> all = enter(client, crowd.equals("permits") ? Role.permit(count) : Role.READ, count);
        answers.reversed().forEach(Runnable::run);
        store.pass(4000);
        writer.release();
        store.endWatchers(0);
        store.pass(100);
        assertThat(all).allMatch(Claim::isHeld);
        all.forEach(Claim::release);
        return (long) store.calls + store.keysRead + store.deliveries;
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"readers", "at once", "behind a writer", "permits"})
    void trafficGrowsLinearly(String crowd) {
        assertThat(cost(crowd, 500)).isLessThan(12 * cost(crowd, 50));
    }

    @Test
    void readersShareTheReadThatConfirmsThemAndItGrantsOnlyKeysThatItContains() {
        Claim writer = enter(client(), Role.LOCK);
        List<Claim> readers = enter(client(), Role.READ, 20);
        store.pass(200);
        store.silent = true;
        store.delete(KeyQueue.key(NAME, 5).concat(Bytes.utf8(".read")));
        store.silent = false;
        store.received.clear();
        store.delete(writer.key().key());
        assertThat(store.received).containsOnlyOnce("range");
        assertThat(readers).filteredOn(Claim::isHeld).hasSize(19);
    }

    @Test
    void aReaderFindsAWriterThatARestoreHasPutAheadOfIt() {
        Claims client = client();
        enter(client, Role.READ, 12);
        store.keys.clear();
        store.revision = 1;
        store.silent = true;
        enter(client(), Role.LOCK);
        enter(client(), Role.READ, 20);
        assertThat(enter(client, Role.READ).isHeld()).isFalse();
    }

    @Test
    void aReadFromBeforeTheGrantDoesNotEndTheHold() {
        Claim first = enter(client(), Role.LOCK);
        Claims client = client();
        store.pass(1000);
        Claim second = enter(client, Role.LOCK);
        store.pass(3000);
        Runnable periodicRead = store.delayNextAnswer("range");
        store.pass(400);
        first.release();
        assertThat(second.isHeld()).isTrue();
        periodicRead.run();
        assertThat(second.isHeld()).isTrue();
    }

    @Test
    void aReadIsRetriedAfterTheMemberHasResetItsStream() {
        Claim writer = enter(client(), Role.LOCK);
        Claim reader = enter(client(), Role.READ);
        store.pass(200);
        store.refuseNext(
                "range",
                new EtcdException(
                        StatusCode.RESOURCE_EXHAUSTED,
                        "RST_STREAM closed stream. HTTP/2 error code: ENHANCE_YOUR_CALM (Bandwidth exhausted)"));
        store.delete(writer.key().key());
        store.pass(100);
        assertThat(reader.isHeld()).isTrue();
    }

    @Test
    void thePeriodicReadsOfHoldsShareTransactionsThatTheStoreAccepts() {
        Claims client = client();
        List<Claim> holds = IntStream.range(0, 64)
                .mapToObj(i -> client.enqueue(store.services, Bytes.utf8("m" + i), Bytes.EMPTY))
                .toList();
        store.pass(100);
        store.received.clear();
        store.pass(3400);
        assertThat(store.received).filteredOn(List.of("txn", "range")::contains).hasSize(2);

        store.silent = true;
        store.delete(holds.get(7).key().key());
        store.refuseNext("txn", EtcdError.TOO_MANY_OPS);
        store.pass(6800);
        store.received.clear();
        store.pass(3400);
        assertThat(store.received).filteredOn("txn"::equals).hasSize(4);
        assertThat(holds).filteredOn(hold -> !hold.isHeld()).containsExactly(holds.get(7));
    }

    /** Responses arrive late and in any order, so that the watchers overtake them. */
    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"1, 3, 0", "2, 2, 98", "3, 0, 0", "3, 3, 30"})
    void grantsExactlyTheKeysThatTheRuleGrants(int clientCount, int writersPercent, int readersPercent) {
        Random random = new Random(TestSeed.VALUE);
        List<Claims> clients = Stream.generate(this::client).limit(clientCount).toList();
        List<Claim> all = new ArrayList<>();
        List<Runnable> late = new ArrayList<>();
        List<Claim> ever = new ArrayList<>();
        List<Long> revoked = new ArrayList<>();
        for (int step = 1; step <= 1500; step++) {
            int kind = random.nextInt(100);
            int dice = random.nextInt(100);
            if (dice < (step % 500 < 250 ? 55 : 25)) {
                Role role = kind < writersPercent
                        ? Role.LOCK
                        : kind < writersPercent + readersPercent ? Role.READ : Role.permit(20 + 10 * (step / 300 % 2));
                all.add(enter(clients.get(random.nextInt(clientCount)), role));
                ever.add(all.getLast());
            } else if (dice < 75 && !all.isEmpty()) {
                all.remove(random.nextInt(kind < 70 ? Math.min(all.size(), 20) : all.size()))
                        .release();
            } else if (dice < 78) {
                queue().stream().skip(kind).limit(1).forEach(key -> {
                    revoked.add(key.lease());
                    store.revoke(key.lease());
                });
            } else if (dice < 79) {
                store.endWatchers(0);
            } else if (dice < 93) {
                late.add(store.delayNextAnswer(kind < 70 ? "txn" : "range"));
            } else if (!late.isEmpty()) {
                late.remove(random.nextInt(late.size())).run();
            }
            store.pass(random.nextInt(8));
            List<Bytes> granted = granted();
            assertThat(held(all).stream().filter(store.keys::containsKey)).allMatch(granted::contains);
            assertThat(ever.stream().filter(Claim::wasLost).count())
                    .as("no needless loss at step %d", step)
                    .isLessThanOrEqualTo(revoked.size());
            if (step % 50 == 0) {
                late.forEach(Runnable::run);
                late.clear();
                store.pass(step % 100 == 0 ? 1700 : 0);
                assertThat(step % 100 != 0 || held(all).containsAll(granted()))
                        .as("no needless wait at step %d", step)
                        .isTrue();
            }
        }
    }

    private static List<Bytes> held(List<Claim> all) {
        return all.stream()
                .filter(Claim::isHeld)
                .map(claim -> claim.key().key())
                .toList();
    }

    private List<KeyValue> queue() {
        return store.keys.values().stream()
                .sorted(Comparator.comparingLong(KeyValue::createRevision))
                .toList();
    }

    private List<Bytes> granted() {
        List<KeyValue> queue = queue();
        return IntStream.range(0, queue.size())
                .takeWhile(i -> QueueModelTest.grants(QueueModelTest.suffixOf(queue.get(i)), queue.subList(0, i)))
                .mapToObj(i -> queue.get(i).key())
                .toList();
    }
}
