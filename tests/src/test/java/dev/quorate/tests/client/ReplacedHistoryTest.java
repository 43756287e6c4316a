/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Change;
import dev.quorate.CompactedException;
import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Registration;
import dev.quorate.Subscription;
import dev.quorate.View;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.server.embed.EmbeddedMember;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client whose address leads to another history with the same cluster id, as after a restore. */
@Timeout(120)
class ReplacedHistoryTest {
    private final EmbeddedMember first = member();
    private final EmbeddedMember second = member();
    private final Quorate restored = second.client();
    private final MovableAddress address = new MovableAddress(first.clientUrls().get(0));
    private final Quorate store = Quorate.builder(address.url())
            .timeLimit(Duration.ofSeconds(30))
            .ttl(Duration.ofMinutes(10))
            .open();
    private final LibraryLog log = new LibraryLog("\"c/");
    private final BlockingQueue<List<Change>> calls = new LinkedBlockingQueue<>();

    ReplacedHistoryTest() throws IOException {}

    private static EmbeddedMember member() {
        return EmbeddedMember.inMemory().listen("http://127.0.0.1:0").start();
    }

    @AfterEach
    void close() throws IOException {
        log.close();
        store.close();
        address.close();
        first.close();
        second.close();
    }

    /** Moves the client to the second member, after some further writes there. */
    private void restore(int writes) throws IOException {
        for (int i = 0; i < writes; i++) {
            restored.put("other", "");
        }
        address.moveTo(second.clientUrls().get(0));
    }

    private static <T> T soon(CompletableFuture<T> future) throws Exception {
        return future.get(30, TimeUnit.SECONDS);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void aViewListsAgain(int writes) throws Exception {
        store.put("c/kept", "1");
        restored.put("c/kept", "1");
        store.put("c/mode", "lost");
        store.put("c/ghost", "1");
        View view = store.view("c/", calls::add);
        assertThat(calls.take()).hasSize(3);
        view.await(store.put("other", ""));

        long revision = restored.put("c/mode", "new");
        restore(writes);
        assertThat(view.await(revision).entries()).isEqualTo(restored.list("c/").toList());
        assertThat(calls.take())
                .extracting(change -> change.key() + (change.deleted() ? " deleted" : "=" + change.text()))
                .containsExactly("c/ghost deleted", "c/mode=new");
        assertThat(log.next().getMessage())
                .startsWith("the view of \"c/\" lists again, because the store was restored");
        assertThat(view.await(restored.put("c/later", "1")).entries()).hasSize(3);
        assertThat(log.records).isEmpty();
    }

    @Test
    void aViewHasItsRevisionInAnOutage() throws Exception {
        long revision = store.put("c/mode", "old");
        try (Quorate hasty =
                Quorate.builder(address.url()).timeLimit(Duration.ofMillis(500)).open()) {
            View view = viewDespiteTimeouts(hasty);
            address.close();
            assertThat(view.await(revision).entries()).extracting(Entry::text).containsExactly("old");
            assertThatThrownBy(() -> view.await(revision + 1)).isInstanceOf(QuorateException.class);
        }
    }

    private static View viewDespiteTimeouts(Quorate client) {
        while (true) {
            try {
                return client.view("c/");
            } catch (QuorateException e) {
                assertThat(e.code()).isIn(StatusCode.DEADLINE_EXCEEDED, StatusCode.UNAVAILABLE);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void aWatchEnds(int writes) throws Exception {
        Subscription watch = store.namespace("c/").watch("", calls::add);
        store.put("c/mode", "lost");
        store.put("c/mode", "lost");
        assertThat(calls.take().get(0).revision())
                .isLessThan(calls.take().get(0).revision());

        restored.put("c/mode", "new");
        restore(writes);
        assertThatThrownBy(() -> soon(watch.ended().toCompletableFuture()))
                .hasCauseInstanceOf(CompactedException.class);
        assertThat(log.next().getMessage()).startsWith("the watch of \"c/\" has ended: the store was restored");
        assertThat(calls).isEmpty();
    }

    @Test
    void aWatchContinuesInAHistoryThatHasAllItsChanges() throws Exception {
        store.watch("c/", calls::add);
        store.put("c/a", "1");
        restored.put("c/a", "1");
        assertThat(calls.take()).hasSize(1);
        restored.put("c/b", "1");
        restore(0);
        assertThat(calls.take()).extracting(Change::key).containsExactly("c/b");
    }

    /** Gives the second member the lease of a key of the first, so that renewals succeed, and returns the key. */
    private KeyValue keepLease(String prefix) {
        RangeRequest all = RangeRequest.of(KeyRange.prefix(Bytes.utf8(prefix)));
        KeyValue key = Results.get(store.services().kv().range(all)).kvs().get(0);
        Results.get(restored.services().leases().grant(new LeaseGrantRequest(600, key.lease())));
        return key;
    }

    private void keep(KeyValue key) {
        Results.get(restored.services()
                .kv()
                .put(PutRequest.of(key.key(), key.value()).withLease(key.lease())));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void aHoldIsLostAndARegistrationReturnsIfOnlyTheirLeasesSurvive(int writes) throws Exception {
        Hold hold = store.lock("c/lock");
        store.register("c/service", "up");
        keepLease("c/lock");
        keepLease("c/service");
        restored.watch("c/service", calls::add);

        restore(writes);
        soon(hold.lost().toCompletableFuture());
        assertThat(calls.take()).extracting(Change::text).containsExactly("up");
        assertThat(List.of(log.next().getMessage(), log.next().getMessage()))
                .anyMatch(message -> message.startsWith("the lock \"c/lock\" has lost its key"))
                .anyMatch(message -> message.startsWith("the registration of \"c/service\" has lost its key"));
    }

    @Test
    void aHoldContinuesAndARegistrationRestoresItsValueIfTheirKeysSurvive() throws Exception {
        Hold hold = store.lock("c/lock");
        Registration registration = store.registration("c/service", "starting");
        keep(keepLease("c/lock"));
        keep(keepLease("c/service"));
        registration.set("ready");
        restored.watch("c/service", calls::add);

        restore(0);
        assertThat(calls.take()).extracting(Change::text).containsExactly("ready");
        assertThat(hold.isHeld()).isTrue();
        restored.deletePrefix("c/lock");
        soon(hold.lost().toCompletableFuture());
    }

    @Test
    void aShardWhoseFormerKeyIsRestoredGetsAHigherToken() throws Exception {
        BlockingQueue<Hold> holds = new LinkedBlockingQueue<>();
        store.shard("c/jobs", 1, (_, hold) -> {
            holds.add(hold);
            new CountDownLatch(1).await();
        });
        Hold former = holds.take();
        keep(keepLease("c/jobs.shards/instances/"));
        restored.put("c/jobs.shards/count", "1");
        Entry owner = store.shardOwners("c/jobs").firstEntry().getValue();
        soon(second.kv().put(PutRequest.of(owner.keyBytes(), owner.bytes()).withLease(owner.lease())));
        assertThat(restored.get(owner.key()).orElseThrow().createRevision()).isEqualTo(former.token());
        former.close();
        Hold later = holds.take();

        restore(20);
        assertThat(holds.take().token()).isGreaterThan(later.token());
    }

    @Test
    void aFollowerNamesTheLeaderOfTheNewHistory() throws Exception {
        BlockingQueue<String> leaders = new LinkedBlockingQueue<>();
        BlockingQueue<Hold> terms = new LinkedBlockingQueue<>();
        for (EmbeddedMember member : List.of(first, second)) {
            member.client().lead("c/election", member.equals(first) ? "lost" : "new", hold -> {
                terms.add(hold);
                new CountDownLatch(1).await();
            });
            terms.take();
        }
        store.followLeader(
                "c/election", leader -> leaders.add(leader.map(Entry::text).orElse("none")));
        assertThat(leaders.take()).isEqualTo("lost");
        restore(20);
        assertThat(leaders.take()).isEqualTo("new");
    }

    @Test
    void aWaiterGetsTheLockThatIsFreeInTheNewHistory() throws Exception {
        Quorate direct = first.client();
        direct.lock("c/lock");
        direct.watch("c/lock/", calls::add);
        FutureTask<Hold> waiter = new FutureTask<>(() -> store.lock("c/lock"));
        new Thread(waiter, "waiter").start();
        String key = calls.take().get(0).key();
        restored.put("other", "");
        keep(keepLease(key));

        restore(20);
        Hold hold = waiter.get(30, TimeUnit.SECONDS);
        assertThat(restored.list("c/lock/").map(Entry::revision)).containsExactly(hold.token());
    }
}
