/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.seed.Tally;
import dev.quorate.tests.client.HeldWrites.Caller;
import dev.quorate.tests.client.HeldWrites.Write;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets callers of {@code add} arrive and be interrupted while a write is in flight, and then decides what happens to
 * that write. The next write must have all calls that are left, and nothing else.
 */
final class CounterModel {
    private static final int STEPS = 100;

    enum Rule {
        SHARED_WRITE,
        CONFLICT,
        LOST_RESPONSE_OF_SEVERAL,
        LOST_REQUEST,
        INTERRUPTED_IN_FLIGHT,
        INTERRUPTED_WAITER,
        OVERFLOW,
        LOST_HOLD
    }

    private final Quorate store;
    private final Random random;
    private final Tally<Rule> tally = new Tally<>(Rule.class);
    private final List<Caller> sent = new ArrayList<>();
    private final List<Caller> waiting = new ArrayList<>();
    private final List<Caller> overflowing = new ArrayList<>();
    private final Set<Caller> interrupted = new HashSet<>();
    private long value = 1_000_000; // stays positive
    private boolean stale;
    private @Nullable Write inFlight;

    CounterModel(Quorate store, long seed) {
        this.store = store;
        random = new Random(seed);
    }

    Tally<Rule> run(boolean fenced) throws InterruptedException {
        store.put("part/count", String.valueOf(value), Duration.ofHours(1));
        long lease = counter().lease();
        Hold hold = store.lock("lock");
        try (HeldWrites writes = new HeldWrites(store)) {
            for (int step = 0; step < STEPS; step++) {
                int choice = random.nextInt(12);
                if (inFlight == null || choice < 7) {
                    arrive(writes, fenced ? writes.client.fencedBy(hold) : writes.client);
                } else if (choice == 7) {
                    interruptOne();
                } else if (choice == 8) {
                    value++;
                    store.update("part/count", _ -> String.valueOf(value));
                    stale = true;
                } else {
                    answer(writes, inFlight, random.nextInt(5));
                }
            }
            if (fenced && inFlight != null) {
                loseHold(inFlight);
            }
            while (inFlight != null) {
                answer(writes, inFlight, 2);
            }
            for (Caller caller : overflowing) {
                Object outcome = caller.outcome();
                assertThat(outcome).isIn(ArithmeticException.class, fenced ? HoldLostException.class : "");
                tally.countIf(Rule.OVERFLOW, outcome.equals(ArithmeticException.class));
            }
            assertThat(writes.pending).isEmpty();
        }
        assertThat(counter().text()).isEqualTo(String.valueOf(value));
        assertThat(counter().lease()).isEqualTo(lease);
        return tally;
    }

    private Entry counter() {
        return store.get("part/count").orElseThrow();
    }

    private void arrive(HeldWrites writes, Quorate client) {
        boolean overflows = random.nextInt(12) == 0;
        long amount = overflows ? Long.MAX_VALUE : random.nextInt(-50, 100);
        (overflows ? overflowing : waiting)
                .add(
                        random.nextBoolean()
                                ? writes.add(client, "part/count", amount)
                                : writes.add(client.namespace("part/"), "count", amount));
        if (inFlight == null) {
            awaitNextWrite(writes);
        }
    }

    private void awaitNextWrite(HeldWrites writes) {
        sent.addAll(waiting);
        waiting.clear();
        inFlight = sent.isEmpty() ? null : writes.next();
    }

    private void interruptOne() {
        List<Caller> callers = random.nextBoolean() ? sent : waiting;
        if (!callers.isEmpty()) {
            Caller caller = callers.get(random.nextInt(callers.size()));
            boolean wasWaiting = waiting.remove(caller);
            caller.thread().interrupt();
            interrupted.add(caller);
            assertThat(caller.outcome()).isEqualTo(wasWaiting ? QuorateException.class : UnknownOutcomeException.class);
            tally.count(wasWaiting ? Rule.INTERRUPTED_WAITER : Rule.INTERRUPTED_IN_FLIGHT);
        }
    }

    /** @param fate 0 loses the request, and 1 the response */
    private void answer(HeldWrites writes, Write write, int fate) {
        long before = counter().revision();
        TxnResponse response = fate == 0 ? null : get(write.send().get());
        boolean applied = counter().revision() != before;
        assertThat(applied && stale).isFalse();
        stale = false;
        if (fate < 2) {
            write.response().completeExceptionally(EtcdError.TIMEOUT.exception());
        } else {
            write.response().complete(response);
        }
        for (Caller caller : sent) {
            value += applied ? caller.amount() : 0;
            if (!interrupted.contains(caller) && (applied || fate < 2)) {
                assertThat(caller.outcome()).isEqualTo(fate < 2 ? UnknownOutcomeException.class : value);
            }
        }
        tally.countIf(Rule.LOST_REQUEST, fate == 0);
        tally.countIf(fate == 1 ? Rule.LOST_RESPONSE_OF_SEVERAL : Rule.SHARED_WRITE, applied && sent.size() > 1);
        boolean conflict = tally.applies(Rule.CONFLICT, !applied && fate >= 2);
        sent.removeIf(caller -> !conflict || interrupted.contains(caller));
        assertThat(counter().text()).isEqualTo(String.valueOf(value));
        awaitNextWrite(writes);
    }

    private void loseHold(Write write) {
        get(store.services().leases().revoke(store.holder("lock").orElseThrow().lease()));
        write.deliver();
        sent.addAll(waiting);
        sent.removeIf(interrupted::contains);
        assertThat(sent).allMatch(caller -> caller.outcome().equals(HoldLostException.class));
        tally.countIf(Rule.LOST_HOLD, !sent.isEmpty());
        inFlight = null;
    }
}
