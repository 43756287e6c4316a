/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Txn;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.FaultyWrites;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code commitOnce}, and {@code update} with a receipt. */
abstract class ReceiptCases extends QuorateCases {
    private static final Duration TTL = Duration.ofHours(1);

    private final Queue<FaultyWrites> faults = new ConcurrentLinkedQueue<>(); // of the next writes
    private final Queue<Supplier<CompletableFuture<TxnResponse>>> delayed = new ConcurrentLinkedQueue<>();
    private final Queue<EtcdError> grantFaults = new ConcurrentLinkedQueue<>();
    private final Quorate faultyRoot;
    private final Quorate faulty;
    private final Quorate direct;

    ReceiptCases(QuorateContract target) {
        super(target);
        direct = store.namespace(prefix);
        faultyRoot = Quorate.builder(FaultyWrites.around(
                        FaultyWrites.failingGrants(store.services(), () -> Optional.ofNullable(grantFaults.poll())),
                        send -> faults.isEmpty() ? send.get() : faults.remove().apply(send)))
                .timeLimit(Duration.ofMinutes(1))
                .open();
        faulty = faultyRoot.namespace(prefix);
    }

    @AfterEach
    void hasMetEachFault() {
        faultyRoot.close();
        assertThat(faults).isEmpty();
        assertThat(grantFaults).isEmpty();
    }

    private CompletableFuture<TxnResponse> delay(Supplier<CompletableFuture<TxnResponse>> send) {
        delayed.add(send);
        return CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception());
    }

    private void expireReceipt() {
        get(store.services().leases().revoke(leaseOf(Bytes.utf8(key("receipt")))));
    }

    /** A second execution would undo the first. */
    private static Txn.Outcome toggle(Quorate client) {
        return client.txn()
                .when(Txn.absent("flag"))
                .then(Txn.put("flag", "set"))
                .otherwise(Txn.delete("flag"))
                .commitOnce("receipt", TTL);
    }

    private static String increment(Optional<Entry> now) {
        return String.valueOf(now.map(entry -> Long.parseLong(entry.text())).orElse(0L) + 1);
    }

    private static String reject(Optional<Entry> now) {
        throw new IllegalArgumentException("sold out: " + now);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void returnsTheFirstOutcomeUntilTheReceiptExpires(boolean absent) {
        if (!absent) {
            direct.put("flag", "set");
        }
        faults.addAll(List.of(FaultyWrites::loseResponse, FaultyWrites::loseResponse));
        for (Quorate client : List.of(faulty, direct, another().namespace(prefix))) {
            Txn.Outcome outcome = toggle(client);
            Entry receipt = direct.get("receipt").orElseThrow();
            assertThat(outcome.succeeded()).isEqualTo(absent);
            assertThat(outcome.revision()).isEqualTo(receipt.revision());
            assertThat(receipt.text()).isEqualTo(absent ? "quorate:then" : "quorate:otherwise");
            assertThat(direct.get("flag").isPresent()).isEqualTo(absent);
            direct.put("unrelated", "");
        }
        expireReceipt();
        assertThat(toggle(direct).succeeded()).isEqualTo(!absent);
    }

    @Test
    void keepsItsReceiptIfAProxyRepeatsTheRequest() {
        faults.add(send -> send.get().thenCompose(lost -> send.get()));
        long revision = toggle(faulty).revision();
        assertThat(toggle(direct).revision()).isEqualTo(revision);
        assertThat(direct.get("receipt").map(Entry::revision)).contains(revision);
    }

    @Test
    void aLateCopyCannotTakeTheOtherBranch() {
        faults.add(this::delay);
        Txn txn = faulty.txn().when(Txn.exists("open")).then(Txn.put("job", "new"));
        assertThat(txn.commitOnce("receipt", TTL).succeeded()).isFalse();
        direct.put("open", "");
        get(delayed.element().get());
        expireReceipt();
        assertThatThrownBy(() -> delayed.element().get().join()).hasMessageContaining("lease not found");
        assertThat(direct.get("job")).isEmpty();
    }

    @Test
    void aLateCopyOfARepeatedCallFailsAfterTheFirstReceiptHasExpired() {
        toggle(direct);
        faults.add(this::delay);
        assertThat(toggle(faulty).succeeded()).isTrue();
        expireReceipt();
        assertThatThrownBy(() -> delayed.element().get().join()).hasMessageContaining("lease not found");
        assertThat(direct.get("flag")).isPresent();
    }

    @Test
    void reportsAnUnknownOutcomeIfTheReceiptExpiresDuringTheCall() {
        faults.add(send -> FaultyWrites.loseResponse(send).whenComplete((lost, failure) -> expireReceipt()));
        assertThatExceptionOfType(UnknownOutcomeException.class)
                .isThrownBy(() -> faulty.update("count", "receipt", TTL, ReceiptCases::increment))
                .withMessageContaining("longer than all retries")
                .matches(failure -> !failure.mayPass());
        assertThat(direct.get("count").map(Entry::text)).contains("1");
    }

    @Test
    void findsItsReceiptAfterTheStoreHasBecomeFull() {
        faults.add(FaultyWrites::loseResponse);
        faults.add(send -> CompletableFuture.failedFuture(EtcdError.NO_SPACE.exception()));
        assertThat(toggle(faulty).succeeded()).isTrue();
    }

    @Test
    void retriesTheGrantOfAPutWithATtl() {
        grantFaults.addAll(List.of(EtcdError.CONTEXT_DEADLINE_EXCEEDED, EtcdError.REQUEST_TOO_MANY_REQUESTS));
        assertThat(faulty.txn()
                        .thenPut("cart", "tea", TTL)
                        .commitOnce("receipt", TTL)
                        .succeeded())
                .isTrue();
        assertThat(leaseOf(Bytes.utf8(key("cart")))).isNotZero();
    }

    @Test
    void aFullStoreAnswersARepeatedPutWithATtl() {
        Txn txn = faulty.txn().thenPut("cart", "tea", TTL);
        long revision = txn.commitOnce("receipt", TTL).revision();
        grantFaults.addAll(List.of(EtcdError.NO_SPACE, EtcdError.NO_SPACE));
        assertThat(txn.commitOnce("receipt", TTL).revision()).isEqualTo(revision);
        assertThatThrownBy(() -> txn.commitOnce("new", TTL))
                .isExactlyInstanceOf(QuorateException.class)
                .hasMessageContaining("each receipt takes space");
    }

    @Test
    void aRejectionIsCertainOnlyWithoutAnEarlierAttempt() {
        FaultyWrites denied = send -> CompletableFuture.failedFuture(EtcdError.PERMISSION_DENIED.exception());
        faults.addAll(List.of(denied, this::delay, denied));
        assertThatThrownBy(() -> toggle(faulty)).isExactlyInstanceOf(QuorateException.class);
        assertThatThrownBy(() -> toggle(faulty)).isExactlyInstanceOf(UnknownOutcomeException.class);
    }

    @Test
    void keepsTheReceiptOfAnInterruptedCall() {
        Thread caller = Thread.currentThread();
        faults.add(send -> send.get().thenRun(caller::interrupt).thenCompose(sent -> new CompletableFuture<>()));
        assertThatThrownBy(() -> toggle(faulty)).isInstanceOf(UnknownOutcomeException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(toggle(faulty).succeeded()).isTrue();
    }

    @Test
    void anUpdateReturnsItsFirstEntryAfterAConflictAndLostResponses() {
        faults.addAll(List.of(FaultyWrites::loseResponse, Supplier::get, FaultyWrites::loseResponse));
        Entry first = faulty.update("count", "receipt", TTL, now -> {
            if (now.isEmpty()) {
                direct.put("count", "10");
            }
            return increment(now);
        });
        assertThat(first.text()).isEqualTo("11");
        Entry stored = direct.get("count").orElseThrow();
        assertThat(first).isEqualTo(new Entry(stored.keyBytes(), stored.bytes(), stored.revision(), 0, 0, 0));
        assertThat(direct.get("receipt").map(Entry::text))
                .contains("quorate:update:" + key("count").length() + ":" + key("count") + "=11");
        direct.delete("count");
        assertThat(direct.update("count", "receipt", TTL, ReceiptCases::reject)).isEqualTo(first);
        assertThat(direct.get("count")).isEmpty();
    }

    @Test
    void anUpdateWritesNoReceiptIfItsFunctionThrows() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> direct.update("count", "receipt", TTL, ReceiptCases::reject));
        assertThat(direct.list("")).isEmpty();
    }

    @Test
    void anUpdateKeepsARegistration() {
        faulty.register("count", "1");
        long lease = leaseOf(Bytes.utf8(key("count")));
        faults.add(FaultyWrites::loseResponse);
        faulty.update("count", "receipt", TTL, ReceiptCases::increment);
        assertThat(leaseOf(Bytes.utf8(key("count")))).isEqualTo(lease);
        direct.delete("count");
        Conditions.await("the registration", () -> direct.get("count").isPresent());
        assertThat(direct.get("count").map(Entry::text)).contains("2");
    }

    @Test
    void keepsOnlyTheLeasesOfTheReceiptAndOfTheExecutedPut() {
        List<Long> before = get(store.services().leases().leases()).ids();
        faults.add(FaultyWrites::loseResponse);
        for (int i = 0; i < 3; i++) {
            faulty.txn()
                    .thenPut("session", "ada", TTL)
                    .otherwisePut("other", "", TTL)
                    .commitOnce("receipt", TTL);
        }
        List<Long> needed = new ArrayList<>(before);
        needed.add(leaseOf(Bytes.utf8(key("session"))));
        needed.add(leaseOf(Bytes.utf8(key("receipt"))));
        Conditions.retry(
                "the revocations", () -> get(store.services().leases().leases()).ids(), needed::containsAll);
        assertThat(needed).doesNotContain(0L).doesNotHaveDuplicates();
        assertThat(direct.list("").map(Entry::key)).containsExactly("receipt", "session");
    }

    @Test
    void rejectsReadsAndMisusedReceiptKeys() {
        direct.update("count", "receipt", TTL, ReceiptCases::increment);
        assertThatThrownBy(() -> toggle(direct)).hasMessageContaining("is not the receipt of a transaction");
        assertThatThrownBy(() -> direct.update("other", "receipt", TTL, ReceiptCases::increment))
                .isExactlyInstanceOf(QuorateException.class)
                .hasMessageContaining("is not the receipt of an update");
        assertThatThrownBy(() -> direct.txn().then(Txn.put("own", "")).commitOnce("own", TTL))
                .hasMessageContainingAll("duplicate key", "may not put a key twice");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> direct.txn().otherwise(Txn.get("count")).commitOnce("new", TTL));
        assertThatIllegalArgumentException().isThrownBy(() -> direct.txn().commitOnce("", TTL));
        assertThatIllegalArgumentException().isThrownBy(() -> direct.txn().commitOnce("new", Duration.ZERO));
        assertThat(direct.list("").map(Entry::key)).containsExactly("count", "receipt");
    }
}
