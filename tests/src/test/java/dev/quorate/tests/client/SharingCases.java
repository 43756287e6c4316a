/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.NamedLocks;
import dev.quorate.Quorate;
import dev.quorate.Registration;
import dev.quorate.Subscription;
import dev.quorate.Txn;
import dev.quorate.api.bytes.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;

/** Read locks, permits, claimed keys, and the values and guards of holds, in a namespace. */
abstract class SharingCases extends QuorateCases {
    private final Quorate own = store.namespace(prefix);

    SharingCases(QuorateContract target) {
        super(target);
    }

    /** Returns when the call has a key in the queue of "m". */
    private FutureTask<Hold> queued(Callable<Hold> call) throws InterruptedException {
        BlockingQueue<Boolean> written = new LinkedBlockingQueue<>();
        FutureTask<Hold> task = new FutureTask<>(call);
        try (Subscription _ = own.watch("m/", _ -> written.add(true))) {
            new Thread(task).start();
            written.take();
        }
        return task;
    }

    private boolean isValid(Hold hold) {
        return own.txn()
                .when(hold.guard())
                .then(Txn.put("guarded", ""))
                .commit()
                .succeeded();
    }

    @Test
    void readersHoldTogetherButNotPastAWaitingWriter() throws Exception {
        Quorate other = another().namespace(prefix);
        Hold first = own.readLock("m");
        Hold second = own.tryReadLock("m", Duration.ZERO).orElseThrow();
        assertThat(own.holder("m").orElseThrow().key()).matches("m/[0-9a-f]+\\.read");
        assertThat(other.tryLock("m", Duration.ZERO)).isEmpty();
        assertThat(other.tryPermit("m", 5, Duration.ZERO)).isEmpty();

        FutureTask<Hold> writer = queued(() -> other.lock("m"));
        assertThat(own.tryReadLock("m", Duration.ZERO)).isEmpty();
        List<FutureTask<Hold>> later = List.of(queued(() -> own.readLock("m")), queued(() -> own.readLock("m")));
        first.close();
        assertThat(writer).isNotDone();
        second.close();

        try (Hold writing = writer.get()) {
            assertThat(writing.token()).isGreaterThan(second.token());
            assertThat(later).noneMatch(FutureTask::isDone);
        }
        try (Hold third = later.get(0).get();
                Hold fourth = later.get(1).get()) {
            assertThat(List.of(third, fourth)).allMatch(this::isValid);
        }
        assertThat(own.list("m/")).isEmpty();
    }

    @Test
    void aPermitPassesOnWhileEarlierHoldersStay() throws Exception {
        List<Hold> holds = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            holds.add(own.tryPermit("m", 10, Duration.ZERO).orElseThrow());
        }
        assertThat(own.tryPermit("m", 10, Duration.ZERO)).isEmpty();
        assertThat(own.tryPermit("m", 11, Duration.ZERO)).isEmpty();
        assertThatIllegalArgumentException().isThrownBy(() -> own.permit("m", 0));
        assertThat(own.list("m/")).hasSize(10).allMatch(entry -> entry.key().endsWith(".permit-10"));

        FutureTask<Hold> waiter = queued(() -> own.permit("m", 11));
        Hold released = holds.remove(5);
        released.close();
        holds.add(waiter.get());

        assertThat(holds).allMatch(this::isValid);
        assertThat(isValid(released)).isFalse();
        holds.forEach(Hold::close);
        assertThat(own.list("m/")).isEmpty();
    }

    @Test
    void aLimitedWaitGetsAFreePermitOrQueuesForOne() throws Exception {
        List<FutureTask<Optional<Hold>>> calls = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            calls.add(new FutureTask<>(() -> own.tryPermit("m", 6, Duration.ofSeconds(30))));
            new Thread(calls.getLast()).start();
        }
        List<Hold> holds = new ArrayList<>();
        for (FutureTask<Optional<Hold>> call : calls) {
            holds.add(call.get().orElseThrow());
        }
        assertThat(own.tryPermit("m", 6, Duration.ofMillis(50))).isEmpty();
        FutureTask<Hold> waiter =
                queued(() -> own.tryPermit("m", 6, Duration.ofSeconds(30)).orElseThrow());
        holds.forEach(Hold::close);
        waiter.get().close();
    }

    @Test
    void aClaimTakesOnlyAMissingKeyAndDeletesOnlyItsOwn() throws Exception {
        Hold first = own.tryClaim("id/1", "a").orElseThrow();
        assertThat(own.tryClaim("id/1", "b")).isEmpty();
        assertThat(another().tryClaim(key("id/1"), "b")).isEmpty();
        first.publish("ready");
        assertThat(own.get("id/1").map(Entry::text)).contains("ready");
        assertThat(isValid(first)).isTrue();

        own.delete("id/1");
        try (Hold second = own.tryClaim("id/1", "c").orElseThrow()) {
            assertThatThrownBy(() -> first.publish("late")).isInstanceOf(HoldLostException.class);
            first.lost().toCompletableFuture().get();
            assertThatThrownBy(first::close).isInstanceOf(HoldLostException.class);
            assertThat(own.get("id/1").map(Entry::text)).contains("c");
            assertThat(second.token()).isGreaterThan(first.token());
            own.services().kv().put(Txn.put("id/1", "overwritten")).get();
        }
        assertThat(own.get("id/1")).isEmpty();
    }

    @Test
    void aWriteDuringALapseBringsARegistrationBackForGood() throws Exception {
        for (boolean updates : List.of(false, true)) {
            BlockingQueue<Boolean> returns = new LinkedBlockingQueue<>();
            try (Registration registration = own.registration("id", "a");
                    Subscription _ = registration.onReturn(() -> returns.add(true))) {
                own.services()
                        .leases()
                        .revoke(own.get("id").orElseThrow().lease())
                        .get();
                var _ = updates ? own.update("id", _ -> "b").revision() : own.put("id", "b");

                returns.take();
                assertThat(own.get("id").map(Entry::text)).contains("b");
            }
            assertThat(own.get("id")).as("a key with the registration's lease").isEmpty();
        }
    }

    @Test
    void aLeaderPublishesAValueAndKeepsItsLease() throws Exception {
        BlockingQueue<Hold> terms = new LinkedBlockingQueue<>();
        BlockingQueue<String> values = new LinkedBlockingQueue<>();
        try (Subscription _ =
                        own.followLeader("m", leader -> leader.map(Entry::text).ifPresent(values::add));
                Subscription _ = own.lead("m", "starting", hold -> {
                    terms.add(hold);
                    hold.lost().toCompletableFuture().get();
                })) {
            assertThat(values.take()).isEqualTo("starting");
            terms.take().publish("ready");
            assertThat(values.take()).isEqualTo("ready");
            assertThat(leaseOf(Bytes.utf8(key(own.leader("m").orElseThrow().key()))))
                    .isNotZero();
        }
        assertThat(own.list("m/")).isEmpty();
    }

    @Test
    void aReentrantLockLendsItsHold() throws Exception {
        NamedLocks locks = new NamedLocks(own, "locks/");
        Lock lock = locks.get("a");
        assertThat(locks.hold("a")).isEmpty();
        Hold hold;
        lock.lock();
        try {
            hold = locks.hold("a").orElseThrow();
            hold.publish("busy");
            FutureTask<Optional<Hold>> elsewhere = new FutureTask<>(() -> locks.hold("a"));
            new Thread(elsewhere).start();
            assertThat(elsewhere.get()).isEmpty();
            assertThat(locks.holder("a").map(Entry::text)).contains("busy");
            assertThatIllegalStateException().isThrownBy(hold::close).withMessageContaining("unlock");
            assertThat(isValid(hold)).isTrue();
        } finally {
            lock.unlock();
        }
        assertThat(isValid(hold)).isFalse();
        assertThatIllegalStateException().isThrownBy(() -> hold.publish("late"));
    }
}
