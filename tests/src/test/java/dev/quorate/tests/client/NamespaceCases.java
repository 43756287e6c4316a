/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.bytes.Bytes.utf8;
import static dev.quorate.tests.client.Results.get;
import static dev.quorate.tests.client.Results.next;
import static dev.quorate.tests.client.Results.take;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.Txn;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.RangeStream;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.model.Leader;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.LockResponse;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.WatchCreateRequest;
import dev.quorate.api.waiting.Conditions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

/** Namespaces and {@link Quorate#services}. */
abstract class NamespaceCases extends QuorateCases {
    private final Quorate inner = store.namespace(prefix).namespace("in/");
    private final Services services = inner.services();

    NamespaceCases(QuorateContract target) {
        super(target);
    }

    private long lease() {
        return get(services.leases().grant(new LeaseGrantRequest(600, 0))).id();
    }

    @Test
    void confinesKeys() {
        List<String> outside = List.of(key("in"), key("in/"), key("in0"));
        outside.forEach(each -> store.put(each, "outside"));
        inner.put("a", "1");
        Txn.Result result = inner.txn()
                .when(Txn.valueIs("a", "1"))
                .then(Txn.put("b", "2"), Txn.list(""))
                .commit();
        assertThat(result.list(1)).extracting(Entry::key).containsExactly("a", "b");
        assertThat(store.get(key("in/b")).map(Entry::text)).hasValue("2");
        assertThat(inner.list("").map(Entry::key)).containsExactly("a", "b");
        assertThat(inner.deletePrefix("")).isEqualTo(2);
        assertThat(store.list(prefix).map(Entry::key)).isEqualTo(outside);
    }

    @Test
    void confinesRangeStreams() {
        store.put(key("out"), "0");
        inner.put("a", "1");
        RangeStream stream = get(services.kv().rangeStream(Txn.list("")));
        List<KeyValue> all = new ArrayList<>();
        for (RangeResponse chunk = stream.next(); chunk != null; chunk = stream.next()) {
            all.addAll(chunk.kvs());
        }
        assertThat(all).extracting(KeyValue::key).containsExactly(utf8("a"));
    }

    @Test
    void confinesWatchesAndLeases() {
        try (WatchStream stream = services.watches().open(() -> {})) {
            stream.create(WatchCreateRequest.of(KeyRange.prefix(Bytes.EMPTY)));
            assertThat(next(stream).created()).isTrue();
            long lease = lease();
            get(store.services().kv().put(Txn.put(key("out"), "0").withLease(lease)));
            get(services.kv().put(Txn.put("a", "1").withLease(lease)));
            assertThat(next(stream).events())
                    .extracting(event -> event.kv().key())
                    .containsExactly(utf8("a"));
            assertThat(get(services.leases().timeToLive(lease, true)).keys()).containsExactly(utf8("a"));
        }
    }

    @Test
    void confinesLocksAndCancelsTheirWaiters() {
        Bytes key = get(services.locks().lock(utf8("lock"), lease())).key();
        assertThat(store.list(prefix).map(Entry::key)).containsExactly(key("in/" + key.toUtf8()));
        CompletableFuture<LockResponse> waiter = services.locks().lock(utf8("lock"), lease());
        Conditions.await("the waiter has a key", () -> inner.list("lock/").count() == 2);
        waiter.cancel(false);
        Conditions.await("its key is deleted", () -> inner.list("lock/").count() == 1);
        get(services.locks().unlock(key));
        assertThat(store.list(prefix)).isEmpty();
    }

    @Test
    void confinesElections() {
        Elections elections = services.elections();
        Leader leader = get(elections.campaign(utf8("e"), lease(), utf8("1"))).leader();
        assertThat(leader.name()).isEqualTo(utf8("e"));
        get(elections.proclaim(leader, utf8("2")));
        assertThat(store.get(key("in/" + leader.key().toUtf8())).map(Entry::text))
                .hasValue("2");
        assertThat(get(elections.leader(utf8("e"))).kv().key()).isEqualTo(leader.key());
        BlockingQueue<LeaderResponse> seen = new LinkedBlockingQueue<>();
        Elections.Observation observation = elections.observe(utf8("e"), new Elections.Observer() {
            @Override
            public void onLeader(LeaderResponse response) {
                seen.add(response);
            }

            @Override
            public void onEnd(Throwable cause) {}
        });
        assertThat(take(seen).kv().key()).isEqualTo(leader.key());
        observation.cancel();
        get(elections.resign(leader));
        assertThat(store.list(prefix)).isEmpty();
    }

    @Test
    void runsCallbacksOnTheExecutorWhereTheyMayBlock() {
        Bytes held = get(services.locks().lock(utf8("lock"), lease())).key();
        Quorate other = another(builder -> builder.executor(task -> new Thread(task, "chosen").start()))
                .namespace(key("in/"));
        CompletableFuture<String> thread = new CompletableFuture<>();
        var _ = other.services().locks().lock(utf8("lock"), lease()).thenRun(() -> {
            other.put("a", "from the callback");
            thread.complete(Thread.currentThread().getName());
        });
        get(services.locks().unlock(held));
        assertThat(get(thread)).isEqualTo("chosen");
    }

    @Test
    void endsWaitingCallsAndNamespacesWithTheClient() {
        get(services.locks().lock(utf8("lock"), lease()));
        Quorate other = another();
        Quorate part = other.namespace(key("in/"));
        other.namespace("unrelated/").close();
        CompletableFuture<LockResponse> waiter = part.services().locks().lock(utf8("lock"), lease());
        other.close();
        assertThat(Results.failureOf(waiter).is(EtcdError.STOPPED)).isTrue();
        assertThatIllegalStateException().isThrownBy(() -> part.get("a")).withMessage("the store is closed");
    }
}
