/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Subscription;
import dev.quorate.api.seed.Tally;
import dev.quorate.tests.client.HeldWrites.Caller;
import dev.quorate.tests.client.HeldWrites.Write;
import dev.quorate.tests.harness.FaultyWrites;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@link Quorate#add}. */
abstract class CounterCases extends QuorateCases {
    private final Quorate part =
            another(builder -> builder.ttl(Duration.ofHours(1))).namespace(prefix);

    CounterCases(QuorateContract target) {
        super(target);
    }

    @Test
    @Tag("slow")
    void followsTheModel() {
        Tally.requireEach(CounterModel.Rule.class, 2, 20, seed -> {
            try (Quorate run = part.namespace(seed + "/")) {
                return new CounterModel(run, seed).run(seed % 2 == 0);
            }
        });
    }

    @Test
    void givesEachThreadOfTwoClientsItsOwnNumber() {
        Quorate other = another().namespace(prefix);
        var calls = LongStream.range(0, 200)
                .mapToObj(i -> CompletableFuture.supplyAsync(
                        () -> (i % 2 == 0 ? part : other).add("count", 1), Thread::startVirtualThread))
                .toList();
        assertThat(calls.stream().map(Results::get).sorted())
                .containsExactlyElementsOf(
                        LongStream.rangeClosed(1, 200).boxed().toList());
        assertThat(part.add("count", -201)).isEqualTo(-1);
        assertThat(part.get("count").map(Entry::text)).hasValue("-1");
    }

    @Test
    void leavesAValueThatIsNoNumber() {
        for (String value : new String[] {"", "secret", "1.5", "7\n", "9223372036854775808"}) {
            long revision = part.put("count", value);
            assertThatExceptionOfType(QuorateException.class)
                    .isThrownBy(() -> part.add("count", 1))
                    .withMessageContainingAll(key("count"), "not a decimal number")
                    .withMessageNotContaining("secret")
                    .withStackTraceContaining("leavesAValueThatIsNoNumber")
                    .matches(failure -> !failure.mayPass());
            assertThat(part.get("count").map(Entry::revision)).hasValue(revision);
        }
    }

    @Test
    void failsOnlyTheAmountThatNoLongerFits() {
        try (HeldWrites writes = new HeldWrites(part)) {
            writes.add(writes.client, "count", Long.MIN_VALUE + 10);
            Write first = writes.next();
            var calls = Stream.of(-7, -7, -3)
                    .map(amount -> writes.add(writes.client, "count", amount))
                    .toList();
            first.deliver();
            writes.next().deliver();
            assertThat(calls.stream().map(Caller::outcome))
                    .containsExactly(Long.MIN_VALUE + 3, ArithmeticException.class, Long.MIN_VALUE);
        }
    }

    @Test
    void sharesNoWriteWithAnotherGuard() throws InterruptedException {
        Hold hold = part.lock("lock");
        try (HeldWrites writes = new HeldWrites(part)) {
            Caller plain = writes.add(writes.client, "count", 1);
            Write ofPlain = writes.next();
            Caller fenced = writes.add(writes.client.fencedBy(hold), "count", 10);
            Write ofFenced = writes.next();
            hold.close();
            ofFenced.deliver();
            ofPlain.deliver();
            assertThat(fenced.outcome()).isEqualTo(HoldLostException.class);
            assertThat(plain.outcome()).isEqualTo(1L);
        }
    }

    @Test
    void closingANamespaceFailsOnlyItsWaitingCall() {
        try (HeldWrites writes = new HeldWrites(part)) {
            Quorate closed = writes.client.namespace("");
            Caller sent = writes.add(closed, "count", 1);
            Write first = writes.next();
            Caller dropped = writes.add(closed, "count", 10);
            Caller kept = writes.add(writes.client, "count", 100);
            closed.close();
            first.deliver();
            writes.next().deliver();
            assertThat(Stream.of(sent, dropped, kept).map(Caller::outcome))
                    .containsExactly(1L, QuorateException.class, 101L);
        }
    }

    @Test
    void worksInAListenerOnTheOnlyThreadOfTheExecutor() {
        CompletableFuture<Long> sum = new CompletableFuture<>();
        try (ExecutorService single =
                        Executors.newSingleThreadExecutor(Thread.ofPlatform().factory());
                Quorate client = another(builder -> builder.executor(single));
                Subscription _ = client.watch(key("event"), _ -> sum.complete(client.add(key("count"), 1)))) {
            part.put("event", "");
            assertThat(Results.get(sum)).isOne();
        }
    }

    @Test
    @Tag("slow")
    void givesUpIfEachWriteLoses() {
        FaultyWrites rival = send -> {
            part.put("count", "5");
            return send.get();
        };
        try (Quorate client = Quorate.builder(FaultyWrites.around(part.services(), rival))
                .timeLimit(Duration.ofMillis(300))
                .open()) {
            assertThatExceptionOfType(QuorateException.class)
                    .isThrownBy(() -> client.add("count", 1))
                    .matches(QuorateException::mayPass);
        }
        assertThat(part.get("count").map(Entry::text).orElse("5")).isEqualTo("5");
    }
}
