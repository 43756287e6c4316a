/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.quorate.Txn;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.seed.TestSeed;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Compares the turns with a list of calls that is searched from its start, in virtual time. */
class TurnsTest {
    private static final int PATIENCE_MILLIS = 50;

    private enum State {
        IDLE,
        WAITING,
        SENT,
        ENDED
    }

    private enum Case {
        OVERTAKES,
        EXEMPT,
        OVERDUE,
        CLOSED,
        CANCELED_WAITING,
        CANCELED_SENT
    }

    private static final class Call {
        final Turns.Place place;
        State state = State.IDLE;
        final boolean exempt;
        boolean closed;
        int count;
        int waitedMillis;
        boolean sent;
        CompletableFuture<Boolean> response = new CompletableFuture<>();
        CompletableFuture<Boolean> result = new CompletableFuture<>();

        Call(Turns turns, boolean exempt) {
            this.exempt = exempt;
            Turns.setExempt(exempt);
            place = turns.place(() -> closed);
            Turns.setExempt(false);
        }
    }

    private static final class Model {
        final LeasedStore clock = new LeasedStore();
        final Turns turns = new Turns(clock);
        final List<Call> calls = new ArrayList<>();
        final Set<Case> seen = EnumSet.noneOf(Case.class);
        final Random random;

        Model(long seed) {
            random = new Random(seed);
        }

        void step() {
            int choice = random.nextInt(20);
            if (calls.isEmpty() || choice < 2 || (choice < 8 && calls.size() < 20)) {
                request(begin());
            } else if (choice >= 17) {
                tick();
            } else {
                act(calls.get(random.nextInt(calls.size())), random.nextInt(20));
            }
            clock.pass(0);
            for (Call call : calls) {
                if (call.state == State.WAITING && taken() < Turns.TAKEN_MAX) {
                    call.state = State.SENT;
                }
                if (call.state == State.WAITING || call.state == State.SENT) {
                    assertThat(call.sent).as("sent").isEqualTo(call.state == State.SENT);
                    assertThat(call.result).isNotDone();
                }
            }
            calls.removeIf(call -> call.state == State.ENDED);
        }

        int taken() {
            return calls.stream()
                    .mapToInt(call -> call.state == State.SENT ? call.count : 0)
                    .sum();
        }

        Call begin() {
            Call call = new Call(turns, random.nextInt(10) == 0);
            call.place.limitWaits(TimeUnit.MILLISECONDS.toNanos(PATIENCE_MILLIS));
            calls.add(call);
            return call;
        }

        void request(Call call) {
            note(Case.EXEMPT, call.exempt && taken() >= Turns.TAKEN_MAX);
            note(
                    Case.OVERTAKES,
                    calls.stream().skip(calls.indexOf(call)).anyMatch(each -> each.state == State.WAITING));
            call.state = call.exempt ? State.SENT : State.WAITING;
            call.count = 1 + random.nextInt(Turns.TAKEN_MAX / 2);
            call.sent = false;
            call.response = new CompletableFuture<>();
            call.result = call.place.send(call.count, () -> {
                call.sent = true;
                return call.response;
            });
        }

        void act(Call call, int choice) {
            if (call.state == State.IDLE) {
                request(call);
            } else if (choice == 0) {
                seen.add(call.sent ? Case.CANCELED_SENT : Case.CANCELED_WAITING);
                call.result.cancel(false);
                assertThat(call.response.isCancelled()).isEqualTo(call.sent);
                call.state = State.ENDED;
            } else if (call.sent) {
                call.response.complete(true);
                assertThat(call.result).isCompletedWithValue(true);
                call.state = choice < 10 ? State.IDLE : State.ENDED;
            } else if (choice == 1) {
                seen.add(Case.CLOSED);
                call.closed = true;
                turns.failClosed();
                clock.pass(0);
                requireUnsent(call, EtcdError.CONTEXT_CANCELED);
            }
        }

        void tick() {
            clock.pass(PATIENCE_MILLIS / 5);
            for (Call call : calls) {
                call.waitedMillis += call.state == State.WAITING ? PATIENCE_MILLIS / 5 : 0;
                if (call.waitedMillis == PATIENCE_MILLIS) {
                    seen.add(Case.OVERDUE);
                    requireUnsent(call, EtcdError.CONTEXT_DEADLINE_EXCEEDED);
                }
            }
        }

        void requireUnsent(Call call, EtcdError error) {
            EtcdException failure = (EtcdException) call.result.exceptionNow();
            assertThat(failure).matches(known -> known.is(error) && !known.isOutcomeUnknown());
            assertThat(call.sent).isFalse();
            call.state = State.ENDED;
        }

        void note(Case kind, boolean applies) {
            if (applies) {
                seen.add(kind);
            }
        }
    }

    @Test
    void sendsTheRequestsOfTheEarliestCallsWithinTheBound() {
        Set<Case> seen = EnumSet.noneOf(Case.class);
        TestSeed.forEach(10, seed -> {
            Model model = new Model(seed);
            for (int i = 0; i < 1000; i++) {
                model.step();
            }
            seen.addAll(model.seen);
        });
        assertThat(seen).containsExactly(Case.values());
    }

    @Test
    void aRequestThatThrowsGivesItsTurnsBack() {
        LeasedStore clock = new LeasedStore();
        Turns.Place place = new Turns(clock).place();
        assertThatIllegalStateException().isThrownBy(() -> place.send(Turns.TAKEN_MAX, TurnsTest::broken));
        assertThat(place.tryTake(Turns.TAKEN_MAX)).isTrue();

        CompletableFuture<Boolean> waiting = place.send(Turns.TAKEN_MAX, TurnsTest::broken);
        place.release(Turns.TAKEN_MAX);
        clock.pass(0);
        assertThat(waiting.exceptionNow()).isInstanceOf(IllegalStateException.class);
        assertThat(place.tryTake(1)).isTrue();
    }

    private static CompletableFuture<Boolean> broken() {
        throw new IllegalStateException("broken");
    }

    @Test
    void countsTheValuesOfATransaction() {
        String value = "x".repeat(4096);
        TxnRequest nested = new TxnRequest(List.of(), List.of(Txn.put("a", value)), List.of(Txn.get("a")));
        TxnRequest txn =
                new TxnRequest(List.of(Txn.valueIs("a", value)), List.of(Txn.put("a", value)), List.of(nested));

        assertThat(Turns.countOf(Txn.put("a", "small"))).isEqualTo(1);
        assertThat(Turns.countOf(txn)).isEqualTo(4);
    }
}
