/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Elections;
import dev.quorate.api.inbound.Kv;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.LeaderResponse;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.text.FailureText;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Waiting calls of etcd's lock and election services, when their watches are compacted. Lease 1 is the holder's. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class RecipesTest {
    private static final Bytes NAME = Bytes.utf8("job");

    private final LeasedStore store = new LeasedStore();
    private final List<Object> observed = new ArrayList<>();
    private final Recipes recipes = Recipes.of(
            store.services.kv(), store.services.watches(), store.services.leases(), store::after, observed::add);
    private final boolean election;
    private CompletableFuture<?> connection = CompletableFuture.completedFuture(null); // of the other member

    RecipesTest(boolean election) {
        this.election = election;
    }

    @BeforeEach
    void hold() {
        assertThat(enter(1)).isCompleted();
    }

    private CompletableFuture<?> enter(long lease) {
        return enter(recipes, lease);
    }

    /** Returns a member whose calls wait for its connection. */
    private Recipes otherMember() {
        Kv kv = store.services.kv();
        Kv delayed = (Kv) Proxy.newProxyInstance(
                Kv.class.getClassLoader(),
                new Class<?>[] {Kv.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "txn" -> connection.thenCompose(up -> kv.txn((TxnRequest) arguments[0]));
                    case "deleteRange" ->
                        connection.thenCompose(up -> kv.deleteRange((DeleteRangeRequest) arguments[0]));
                    default -> method.invoke(kv, arguments);
                });
        return Recipes.of(delayed, store.services.watches(), store.services.leases(), store::after, observed::add);
    }

    private CompletableFuture<?> enter(Recipes member, long lease) {
        store.leases.add(lease);
        return election
                ? member.elections().campaign(NAME, lease, NAME)
                : member.locks().lock(NAME, lease);
    }

    private Elections.Observation observe() {
        return recipes.elections().observe(NAME, new Elections.Observer() {
            @Override
            public void onLeader(LeaderResponse response) {
                observed.add(response.kv().lease());
            }

            @Override
            public void onEnd(Throwable cause) {
                observed.add(FailureText.of(cause));
            }
        });
    }

    private static Bytes key(long lease) {
        return KeyQueue.key(NAME, lease);
    }

    private void deleteWithoutEvent(long lease) {
        store.silent = true;
        store.delete(key(lease));
        store.silent = false;
    }

    private void compact() {
        store.endWatchers(++store.revision);
        store.pass(100);
    }

    @Test
    void waitersKeepTheirPlacesAndNoticeACompactedDeletion() {
        CompletableFuture<?> second = enter(2);
        CompletableFuture<?> third = enter(3);
        observe();
        compact();
        assertThat(second).isNotDone();
        deleteWithoutEvent(1);
        compact();
        assertThat(second).isCompleted();
        assertThat(third).isNotDone();
        store.delete(key(2));
        assertThat(third).isCompleted();
        assertThat(observed).containsExactly(1L, 2L, 3L);
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_LEADER", "TIMEOUT", "REQUEST_TOO_MANY_REQUESTS"})
    void backsOffWhileReadsFail(EtcdError error) {
        CompletableFuture<?> second = enter(2);
        observe();
        store.outage = error;
        store.calls = 0;
        store.endWatchers(++store.revision);
        assertThat(store.calls).isZero();
        store.pass(60_000);
        assertThat(store.calls).isBetween(20, 100);
        store.outage = null;
        store.delete(key(1));
        store.pass(2000);
        assertThat(second).isCompleted();
        assertThat(observed).containsExactly(1L, 2L);
    }

    @Test
    void aWaiterWhoseKeyWasLostFails() {
        CompletableFuture<?> second = enter(2);
        deleteWithoutEvent(2);
        compact();
        store.delete(key(1));
        assertLost(second);
    }

    @Test
    void aWaiterNeitherWinsWithNorDeletesAKeyThatWasCreatedAgain() {
        CompletableFuture<?> second = enter(2);
        deleteWithoutEvent(2);
        CompletableFuture<?> third = enter(3);
        CompletableFuture<?> retry = enter(2);
        store.delete(key(1));
        assertLost(second);
        assertThat(third).isCompleted();
        assertThat(retry).isNotDone();
        store.delete(key(3));
        assertThat(retry).isCompleted();
    }

    private void assertLost(CompletableFuture<?> waiter) {
        assertFails(waiter, election ? EtcdError.ELECTION_NOT_LEADER : EtcdError.MUTEX_SESSION_EXPIRED);
    }

    private static void assertFails(CompletableFuture<?> waiter, EtcdError error) {
        assertThat(waiter).isDone();
        assertThatThrownBy(waiter::join).hasMessageContaining(error.text());
    }

    @Test
    void aWaiterKeepsItsKeyWhenItsMemberStops() {
        CompletableFuture<?> second = enter(2);
        store.refuseNext("range", EtcdError.STOPPED);
        compact();
        assertFails(second, EtcdError.STOPPED);
        assertThat(store.keys).containsKey(key(2));
    }

    @Test
    void aStaleTokenEndsTheCalls() {
        CompletableFuture<?> second = enter(2);
        observe();
        store.outage = EtcdError.AUTH_OLD_REVISION;
        compact();
        assertFails(second, EtcdError.AUTH_OLD_REVISION);
        assertThat(observed).containsExactly(1L, EtcdError.AUTH_OLD_REVISION.text());
    }

    @Test
    void cancellationDuringAPauseDeletesTheKeyAtOnceAndEndsTheRetries() {
        CompletableFuture<?> second = enter(2);
        Elections.Observation observation = observe();
        store.outage = EtcdError.NO_LEADER;
        compact();
        store.outage = null;
        second.cancel(false);
        observation.cancel();
        assertThat(store.keys).containsOnlyKeys(key(1));
        store.calls = 0;
        store.pass(2000);
        assertThat(store.calls).isZero();
        assertThat(store.isIdle()).isTrue();
        assertThat(observed).containsExactly(1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDelayedCancelledCallLeavesTheKeyOfARetryThatHasWon(boolean entered) {
        connection = entered ? connection : new CompletableFuture<>();
        CompletableFuture<?> cancelled = enter(otherMember(), 2);
        connection = entered ? new CompletableFuture<>() : connection;
        cancelled.cancel(false);
        CompletableFuture<?> retry = enter(2);
        CompletableFuture<?> third = enter(3);
        store.delete(key(1));
        assertThat(retry).isCompleted();
        connection.complete(null);
        assertThat(third).isNotDone();
        assertThat(store.keys).containsOnlyKeys(key(2), key(3));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDelayedCancelledCallLeavesTheKeyOfARetryOnTheSameMember(boolean deletionSent) {
        Runnable arrive;
        if (deletionSent) {
            CompletableFuture<?> cancelled = enter(2);
            arrive = store.delayNext("txn");
            cancelled.cancel(false);
        } else {
            store.delete(key(1));
            arrive = store.delayNextAnswer("txn");
            enter(2).cancel(false);
        }
        CompletableFuture<?> retry = enter(2);
        CompletableFuture<?> third = enter(3);
        if (deletionSent) {
            store.delete(key(1));
        }
        assertThat(retry).isCompleted();
        arrive.run();
        assertThat(third).isNotDone();
        assertThat(store.keys).containsOnlyKeys(key(2), key(3));
    }

    @Test
    void aCancelledCallThatIsFirstDeletesTheKeyThatItHasCreated() {
        store.delete(key(1));
        connection = new CompletableFuture<>();
        enter(otherMember(), 2).cancel(false);
        connection.complete(null);
        assertThat(store.keys).isEmpty();
    }

    @Test
    void aCancelledRetryThatStillWaitsLeavesTheQueue() {
        enter(otherMember(), 2);
        enter(2).cancel(false);
        assertThat(store.keys).containsOnlyKeys(key(1));
    }

    @Test
    void aRepeatedCallOnTheSameMemberWritesNothing() {
        long before = store.revision;
        assertThat(enter(1)).isCompleted();
        assertThat(store.revision).isEqualTo(before);
    }
}
