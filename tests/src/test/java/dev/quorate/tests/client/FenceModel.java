/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.client;

import static dev.quorate.tests.client.Results.get;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Entry;
import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import dev.quorate.QuorateException;
import dev.quorate.Txn;
import dev.quorate.UnknownOutcomeException;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.model.TxnResponse;
import dev.quorate.api.seed.Tally;
import dev.quorate.tests.harness.FaultyWrites;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Makes random writes through a fenced store, and compares each result and the keys with a map. The hold ends between
 * the calls, before a request arrives, or while the response is lost.
 */
final class FenceModel {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final int STEPS = 120;

    enum Rule {
        APPLIED,
        LOST_EARLIER,
        LOST_IN_A_PAUSE,
        LOST_RESPONSE,
        LATE_REQUEST,
        RECEIPT_AFTER_A_LOSS,
        NO_RECEIPT_IN_A_PAUSE,
        RECEIPT_OF_A_LOST_RESPONSE,
        NO_RECEIPT_OF_A_LATE_REQUEST
    }

    /** @param receipt empty without one */
    private record Write(String receipt, Function<Quorate, Object> call, Supplier<Object> model) {}

    private final Quorate store;
    private final Random random;
    private final Tally<Rule> tally = new Tally<>(Rule.class);
    private final Map<String, String> keys = new HashMap<>();
    private final Map<Write, Object> receipts = new HashMap<>();
    private final List<Write> repeatable = new ArrayList<>();
    private final Queue<FaultyWrites> faults = new ConcurrentLinkedQueue<>();
    private final Queue<Supplier<CompletableFuture<TxnResponse>>> late = new ConcurrentLinkedQueue<>();

    FenceModel(Quorate store, long seed) {
        this.store = store;
        random = new Random(seed);
    }

    Tally<Rule> run() throws InterruptedException {
        FaultyWrites next =
                send -> faults.isEmpty() ? send.get() : faults.remove().apply(send);
        try (Quorate client =
                Quorate.builder(FaultyWrites.around(store.services(), next)).open()) {
            for (int step = 0; step < STEPS; ) {
                String name = "holds/" + step;
                boolean locks = random.nextBoolean();
                Hold hold = locks ? store.lock(name) : store.tryClaim(name, "").orElseThrow();
                long lease = (locks ? store.holder(name) : store.get(name))
                        .orElseThrow()
                        .lease();
                Quorate fenced = random.nextBoolean()
                        ? client.fencedBy(hold).namespace("data/")
                        : client.namespace("data/").fencedBy(hold);
                for (int i = random.nextInt(4); i > 0; i--) {
                    applies(fenced, draw(step++));
                }
                end(fenced, draw(step++), hold, lease);
                for (int i = random.nextInt(3); i > 0; i--) {
                    afterLoss(fenced, step++);
                }
            }
        }
        return tally;
    }

    private void applies(Quorate fenced, Write write) {
        check(fenced, write, apply(write));
        tally.count(Rule.APPLIED);
    }

    private void end(Quorate fenced, Write write, Hold hold, long lease) {
        Supplier<CompletableFuture<?>> revoke = () -> store.services().leases().revoke(lease);
        boolean once = !write.receipt.isEmpty();
        switch (random.nextInt(5)) {
            case 0 -> hold.close();
            case 1 -> get(revoke.get());
            case 2 -> {
                faults.add(send -> revoke.get().thenCompose(_ -> send.get()));
                check(fenced, write, HoldLostException.class);
                assertThat(hold.isHeld()).isFalse();
                tally.count(once ? Rule.NO_RECEIPT_IN_A_PAUSE : Rule.LOST_IN_A_PAUSE);
            }
            case 3 -> {
                faults.add(send -> send.get().thenCompose(_ -> timeOutAfter(revoke.get())));
                Object result = apply(write);
                check(fenced, write, once ? result : UnknownOutcomeException.class);
                tally.count(once ? Rule.RECEIPT_OF_A_LOST_RESPONSE : Rule.LOST_RESPONSE);
            }
            default -> {
                faults.add(send -> {
                    late.add(send);
                    return timeOutAfter(revoke.get());
                });
                check(fenced, write, UnknownOutcomeException.class);
                tally.count(once ? Rule.NO_RECEIPT_OF_A_LATE_REQUEST : Rule.LATE_REQUEST);
            }
        }
    }

    private static CompletableFuture<TxnResponse> timeOutAfter(CompletableFuture<?> event) {
        return event.thenCompose(_ -> CompletableFuture.failedFuture(EtcdError.TIMEOUT.exception()));
    }

    private void afterLoss(Quorate fenced, int step) {
        if (tally.applies(Rule.RECEIPT_AFTER_A_LOSS, !repeatable.isEmpty() && random.nextInt(3) == 0)) {
            Write write = repeatable.get(random.nextInt(repeatable.size()));
            check(fenced, write, receipts.getOrDefault(write, ""));
        } else {
            check(fenced, draw(step), HoldLostException.class);
            tally.count(Rule.LOST_EARLIER);
        }
    }

    private Object apply(Write write) {
        Object result = write.model.get();
        if (!write.receipt.isEmpty()) {
            receipts.put(write, result);
            repeatable.add(write);
        }
        return result;
    }

    /** @param expected the result, or the class of the exception */
    private void check(Quorate fenced, Write write, Object expected) {
        Object outcome;
        try {
            outcome = write.call.apply(fenced);
        } catch (QuorateException e) {
            outcome = e.getClass();
        }
        assertThat(outcome).isEqualTo(expected);
        assertThat(faults).isEmpty();
        while (!late.isEmpty()) {
            get(late.remove().get());
        }
        Quorate data = store.namespace("data/");
        assertThat(data.list("k").collect(Collectors.toMap(Entry::key, Entry::text)))
                .isEqualTo(keys);
        assertThat(data.keys("receipts/"))
                .containsExactlyInAnyOrderElementsOf(
                        repeatable.stream().map(Write::receipt).toList());
    }

    private Write draw(int step) {
        String key = "k" + random.nextInt(3);
        String value = String.valueOf(step);
        String expected = random.nextBoolean() ? keys.get(key) : "other";
        String receipt = "receipts/" + step;
        boolean exists = keys.containsKey(key);
        boolean matches = !"other".equals(expected);
        Function<Quorate, Txn> toggle = fenced ->
                fenced.txn().when(Txn.exists(key)).then(Txn.delete(key)).otherwisePut(key, value, HOUR);
        Supplier<Object> toggled = () -> exists ? keys.remove(key) != null : !set(key, value);
        Supplier<Object> stored = () -> set(key, value);
        Supplier<Object> swapped = () -> matches && set(key, value);
        return switch (random.nextInt(14)) {
            case 0 -> new Write("", fenced -> fenced.put(key, value) > 0, stored);
            case 1 -> new Write("", fenced -> fenced.put(key, value, HOUR) > 0, stored);
            case 2 -> new Write("", fenced -> fenced.delete(key), () -> keys.remove(key) != null);
            case 3 -> new Write("", fenced -> fenced.deletePrefix("k"), this::clear);
            case 4 -> new Write("", fenced -> fenced.compareAndSet(key, expected, value), swapped);
            case 5 -> new Write("", fenced -> fenced.compareAndSet(key, expected, value, HOUR), swapped);
            case 6 ->
                new Write(
                        "",
                        fenced -> value.equals(fenced.update(key, _ -> value).text()),
                        stored);
            case 7 ->
                new Write(
                        "",
                        fenced -> value.equals(
                                fenced.updateKeepingTtl(key, HOUR, _ -> value).text()),
                        stored);
            case 8 -> new Write("", fenced -> toggle.apply(fenced).commit().succeeded(), toggled);
            case 9 -> {
                long sum = Long.parseLong(keys.getOrDefault(key, "0")) + step;
                yield new Write("", fenced -> fenced.add(key, step) == sum, () -> set(key, String.valueOf(sum)));
            }
            case 10, 11 ->
                new Write(
                        receipt,
                        fenced -> toggle.apply(fenced).commitOnce(receipt, HOUR).succeeded(),
                        toggled);
            default ->
                new Write(
                        receipt,
                        fenced -> value.equals(
                                fenced.update(key, receipt, HOUR, _ -> value).text()),
                        stored);
        };
    }

    private boolean set(String key, String value) {
        keys.put(key, value);
        return true;
    }

    private long clear() {
        long count = keys.size();
        keys.clear();
        return count;
    }
}
