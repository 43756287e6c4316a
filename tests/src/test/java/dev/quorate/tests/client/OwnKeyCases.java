/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.api.waiting.Conditions.await;
import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.TxnRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** Guards, and a client's writes to the keys that it holds or has registered. */
abstract class OwnKeyCases extends QuorateCases {
    private static final Duration HOUR = Duration.ofHours(1);

    private final Quorate client = another(builder -> builder.ttl(HOUR));
    private final Quorate part = client.namespace(prefix);
    private final String name = key("k");
    private final AtomicInteger receipts = new AtomicInteger();

    OwnKeyCases(QuorateContract target) {
        super(target);
    }

    private Entry stored() {
        return store.get(name).orElseThrow();
    }

    private String receipt() {
        return "receipts/" + receipts.incrementAndGet();
    }

    /** Returns each way to give the key {@code k} a value, whether it exists or not. */
    private List<Consumer<String>> writes() {
        return List.of(
                value -> client.put(name, value),
                value -> part.put("k", value),
                value -> await(
                        "the swap",
                        () -> part.compareAndSet(
                                "k", part.get("k").map(Entry::text).orElse(null), value)),
                value -> part.txn()
                        .then(Txn.put("other", value), Txn.put("k", value))
                        .commit(),
                value -> part.txn()
                        .when(Txn.exists("missing"))
                        .then(Txn.put("k", "not executed"))
                        .otherwise(new TxnRequest(List.of(), List.of(Txn.put("k", value)), List.of()))
                        .commit(),
                value -> part.txn().then(Txn.put("k", value)).commitOnce(receipt(), HOUR),
                value -> part.update("k", _ -> value),
                value -> part.update("k", receipt(), HOUR, _ -> value));
    }

    private List<Boolean> checksOf(Hold hold) {
        Quorate other = store.namespace(key("other/"));
        TxnRequest guarded = new TxnRequest(List.of(hold.guard()), List.of(Txn.put("nested", "")), List.of());
        other.delete("nested");
        other.txn().then(guarded).commit();
        return List.of(
                other.get("nested").isPresent(),
                get(other.services().kv().txn(guarded)).succeeded(),
                other.txn().when(hold.guard()).commit().succeeded(),
                other.txn().when(hold.guard()).commitOnce(receipt(), HOUR).succeeded(),
                client.txn().when(hold.guard()).then(Txn.put(name, "")).commit().succeeded(),
                part.txn().when(hold.guard()).then(Txn.get("k")).commit().succeeded());
    }

    @Test
    void aGuardWorksInEachNamespaceAndClient() throws InterruptedException {
        try (Quorate layered = Quorate.builder(part.services()).ttl(HOUR).open()) {
            for (Hold hold : List.of(
                    client.lock(key("a")),
                    part.namespace("locks/").readLock("b"),
                    part.tryClaim("c", "").orElseThrow(),
                    layered.lock("d"))) {
                assertThat(checksOf(hold)).as("%s", hold).containsOnly(true);
                hold.close();
                assertThat(checksOf(hold)).as("%s", hold).containsOnly(false);
            }
        }
    }

    @Test
    void aGuardWorksInAClientOfTheServicesOfAnother() throws InterruptedException {
        try (Quorate lower = Quorate.builder(part.services()).open();
                Quorate upper = Quorate.builder(lower.services()).ttl(HOUR).open();
                Hold hold = upper.lock("a")) {
            assertThat(upper.txn().when(hold.guard()).commit().succeeded()).isTrue();
            assertThat(checksOf(hold)).containsOnly(true);
        }
    }

    @Test
    void theConditionsOfACallWithAReceiptDecideBeforeALostClaim() {
        Hold hold = part.tryClaim("k", "own").orElseThrow();
        store.delete(name);
        get(hold.lost().toCompletableFuture());
        Txn guarded = part.txn().when(hold.guard()).then(Txn.put("k", "")).otherwise(Txn.put("failed", ""));
        assertThat(guarded.commitOnce(receipt(), HOUR).succeeded()).isFalse();
        assertThat(part.get("failed")).isPresent();
        assertThat(store.get(name)).isEmpty();
    }

    @Test
    void aClaimThatItsNamespaceHasGivenUpPreventsNoWrite() {
        assertThat(part.tryClaim("k", "own")).isPresent();
        part.close();
        client.put(name, "later");
        assertThat(stored()).extracting(Entry::text, Entry::lease).containsExactly("later", 0L);
    }

    @Test
    void eachWriteKeepsTheLeaseOfAClaim() {
        try (Hold hold = part.tryClaim("k", "").orElseThrow()) {
            long lease = stored().lease();
            for (Consumer<String> write : writes()) {
                String value = stored().text() + "x";
                write.accept(value);
                assertThat(stored()).extracting(Entry::text, Entry::lease).containsExactly(value, lease);
            }
            assertThat(part.put("k", "last")).isEqualTo(stored().revision());
            Txn.Result result = part.txn().then(Txn.get("k"), Txn.put("k", "")).commit();
            assertThat(result.get(0).map(Entry::text)).hasValue("last");
            assertThat(hold.isHeld()).isTrue();
        }
        assertThat(store.get(name)).isEmpty();
        part.put("k", "after the close");
        assertThat(stored().lease()).isZero();
    }

    @Test
    void aPutKeepsTheLeaseOfALock() throws InterruptedException {
        try (Hold _ = part.lock("k")) {
            Entry before = part.holder("k").orElseThrow();
            part.put(before.key(), "busy");
            assertThat(part.holder("k").orElseThrow())
                    .extracting(Entry::text, Entry::lease)
                    .containsExactly("busy", before.lease());
        }
    }

    @Test
    void noWriteTouchesTheKeyOfALostClaim() {
        for (Consumer<String> write : writes()) {
            Hold hold = part.tryClaim("k", "own").orElseThrow();
            store.delete(name);
            try (Hold _ = store.tryClaim(name, "successor").orElseThrow()) {
                Entry before = stored();
                assertThatThrownBy(() -> write.accept("late")).isInstanceOf(HoldLostException.class);
                assertThat(hold.isHeld()).isFalse();
                assertThat(stored()).isEqualTo(before);
            }
            assertThatThrownBy(() -> write.accept("later")).isInstanceOf(HoldLostException.class);
            assertThatThrownBy(() -> part.put("k", "", HOUR)).isInstanceOf(HoldLostException.class);
            Txn guarded = part.txn().when(hold.guard()).then(Txn.put("k", ""));
            assertThat(guarded.commit().succeeded()).isFalse();
            assertThat(store.list(prefix)).isEmpty();
            assertThatThrownBy(hold::close).isInstanceOf(HoldLostException.class);
        }
    }

    @Test
    void aRegistrationAdoptsEachStoredValue() {
        for (Consumer<String> write : writes()) {
            try (Subscription _ = part.register("k", "first")) {
                long lease = stored().lease();
                write.accept("second");
                assertThat(stored().lease()).isEqualTo(lease);
                assertThat(part.compareAndSet("k", "first", "not stored")).isFalse();
                store.delete(name);
                await("the registration", () -> store.get(name).isPresent());
                assertThat(stored().text()).isEqualTo("second");
            }
        }
    }

    @Test
    void aWriteWaitsForTheNextLeaseOfARegistration() {
        for (Consumer<String> write : writes()) {
            try (Subscription _ = part.register("k", "first")) {
                get(store.services().leases().revoke(stored().lease()));
                write.accept("second");
                assertThat(stored().text()).isEqualTo("second");
            }
            assertThat(store.get(name)).isEmpty();
        }
    }

    @Test
    void aTtlOrAnotherLeaseReplacesTheOwnOne() {
        try (Subscription _ = part.register("k", "registered");
                Hold _ = part.tryClaim("claimed", "").orElseThrow()) {
            long lease = stored().lease();
            Txn unknownLease =
                    part.txn().then(Txn.put("k", "a"), Txn.put("other", "").withLease(1));
            assertThatThrownBy(unknownLease::commit)
                    .matches(e -> e instanceof QuorateException known && known.is(EtcdError.LEASE_NOT_FOUND));
            assertThat(stored().lease()).isEqualTo(lease);

            part.put("k", "expiring", HOUR);
            assertThat(stored().lease()).isNotIn(0L, lease);
            get(part.services().kv().put(Txn.put("claimed", "raw")));
            assertThat(leaseOf(Bytes.utf8(key("claimed")))).isZero();
            store.delete(name);
            await("the registration", () -> store.get(name).map(Entry::text).equals(Optional.of("registered")));
        }
    }
}
