/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.model.KeyValues;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.RangeResponse;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.seed.Tally;
import dev.quorate.recipe.Scheduler;
import dev.quorate.spi.Store;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The promises of {@link Quorate#followConnection}, in virtual time. A store alternates between service and outages of
 * random kinds and lengths, and each client has a random TTL.
 */
@Timeout(300)
class ConnectionModelTest {
    /** Longer than the interval of the probes and one round trip. */
    private static final long SETTLED_MILLIS = 1100;

    private static final List<EtcdError> ERRORS =
            List.of(EtcdError.NO_LEADER, EtcdError.AUTH_FAILED, EtcdError.USER_EMPTY, EtcdError.STOPPED);

    private enum Rule {
        STARTS_CONNECTED,
        STARTS_DISCONNECTED,
        SHORT_PAUSE_IS_NO_CHANGE,
        LOSS_NAMES_THE_FAILURE,
        LOSS_NAMES_THE_SILENCE,
        ONE_LOSS_FOR_EACH_OUTAGE,
        SERVICE_IS_REPORTED,
        DENIAL_IS_SERVICE,
        CLOSED_WITH_READS_IN_FLIGHT
    }

    /** What the store does with a read. */
    private enum Phase {
        ANSWERS,
        DENIES,
        FAILS,
        THROWS,
        DROPS,
        /** The store has no leader. When the phase ends, some pending reads succeed, and the others never return. */
        STALLS
    }

    @Test
    void reportsEachLossInTimeAndNoShortPause() {
        Tally.requireEach(Rule.class, 50, 2000, seed -> new Run(seed).run());
    }

    private record Timer(long dueMillis, long order, Runnable task, CompletableFuture<Void> handle) {}

    private static final class Run implements Scheduler {
        private final Tally<Rule> tally = new Tally<>(Rule.class);
        private final Queue<Timer> timers =
                new PriorityQueue<>(Comparator.comparingLong(Timer::dueMillis).thenComparingLong(Timer::order));
        private final List<ConnectionState> states = new ArrayList<>();
        private final List<RangeRequest> requests = new ArrayList<>();
        private final List<CompletableFuture<RangeResponse>> inFlight = new ArrayList<>();
        private final List<CompletableFuture<RangeResponse>> stalled = new ArrayList<>();
        private final Random random;
        private final long ttlMillis;
        private Phase phase = Phase.ANSWERS;
        private EtcdError error = EtcdError.NO_LEADER;
        private long millis;
        private long order;
        private long servedMillis = Long.MIN_VALUE / 2;

        Run(long seed) {
            random = new Random(new Random(seed).nextLong());
            ttlMillis = 1000L * pick(List.of(1, 2, 4, 5, 6, 10, 10, 60));
        }

        private <T> T pick(List<T> choices) {
            return choices.get(random.nextInt(choices.size()));
        }

        Tally<Rule> run() {
            Store store = new Store(fake(Services.class), null, () -> {}, () -> "the state of the endpoints");
            Client client = new Client(
                    store, task -> after(0, task), this, TimeUnit.SECONDS.toNanos(10), Duration.ofMillis(ttlMillis));
            Quorate part = new DefaultQuorate(new Context(client)).namespace("part/");
            pass(60_000);
            assertThat(requests).as("requests without a listener").isEmpty();

            Subscription following = start(part);
            for (int i = 0; i < 20; i++) {
                sufferAnOutage();
            }
            begin(pick(List.of(Phase.values())));
            pass(random.nextInt(3000));
            close(random.nextBoolean() ? following::close : part::close);
            assertThat(following.ended().toCompletableFuture()).isCompleted();

            for (int i = 0; i < states.size(); i++) {
                ConnectionState state = states.get(i);
                assertThat(state.cause().isEmpty()).isEqualTo(state.connected());
                assertThat(i == 0 || state.connected() != states.get(i - 1).connected())
                        .as("each report is a change: %s", states)
                        .isTrue();
            }
            assertThat(requests)
                    .allMatch(read -> !read.serializable() && read.range().key().startsWith(Bytes.utf8("part/")));
            return tally;
        }

        private Subscription start(Quorate part) {
            begin(pick(List.of(Phase.values())));
            Subscription following = part.followConnection(states::add);
            if (phase == Phase.DROPS || phase == Phase.STALLS) {
                pass(4900);
                assertThat(states)
                        .as("reports while the first probe may still connect")
                        .isEmpty();
                pass(50);
            }
            pass(50);
            boolean serves = phase == Phase.ANSWERS || phase == Phase.DENIES;
            tally.count(serves ? Rule.STARTS_CONNECTED : Rule.STARTS_DISCONNECTED);
            assertThat(states).map(ConnectionState::connected).containsExactly(serves);
            serve(SETTLED_MILLIS);
            return following;
        }

        /** Begins and ends with a store that has served for a while. */
        private void sufferAnOutage() {
            int before = states.size();
            boolean flaps = random.nextInt(5) == 0;
            for (int i = 0; flaps && i < 5; i++) {
                begin(pick(List.of(Phase.values())));
                pass(random.nextLong(ttlMillis / 2));
            }
            long length = pick(List.of(1999L, random.nextLong(2000), random.nextLong(ttlMillis), 2 * ttlMillis));
            begin(pick(List.of(Phase.FAILS, Phase.THROWS, Phase.DROPS, Phase.STALLS)));
            pass(length);
            if (!flaps && states.size() > before) {
                boolean silent = phase == Phase.DROPS || phase == Phase.STALLS;
                tally.count(silent ? Rule.LOSS_NAMES_THE_SILENCE : Rule.LOSS_NAMES_THE_FAILURE);
                assertThat(states.getLast().cause())
                        .contains(
                                phase == Phase.DROPS ? "has not answered" : silent ? "no leader" : error.text(),
                                "the state of the endpoints");
            }
            serve(SETTLED_MILLIS + random.nextInt(3000));
            int reports = states.size() - before;
            if (tally.applies(Rule.SHORT_PAUSE_IS_NO_CHANGE, !flaps && length < 2000 && ttlMillis >= 5000)) {
                assertThat(reports).as("reports of a pause of %d ms", length).isZero();
            } else if (tally.applies(Rule.ONE_LOSS_FOR_EACH_OUTAGE, !flaps && reports > 0)) {
                assertThat(reports).as("reports of an outage of %d ms", length).isEqualTo(2);
            }
        }

        private void serve(long length) {
            begin(pick(List.of(Phase.ANSWERS, Phase.DENIES)));
            pass(length);
            tally.count(phase == Phase.DENIES ? Rule.DENIAL_IS_SERVICE : Rule.SERVICE_IS_REPORTED);
            assertThat(states.getLast().connected()).as("%s", states).isTrue();
        }

        private void close(Runnable closer) {
            tally.countIf(Rule.CLOSED_WITH_READS_IN_FLIGHT, inFlight.stream().anyMatch(read -> !read.isDone()));
            int reports = states.size();
            int sent = requests.size();
            closer.run();
            assertThat(inFlight).allMatch(Future::isDone);
            servedMillis = Long.MAX_VALUE / 2; // the last state no longer claims anything
            pass(50);
            assertThat(timers).allMatch(timer -> timer.handle.isDone());
            assertThat(states).hasSize(reports);
            assertThat(requests).hasSize(sent);
        }

        private void begin(Phase next) {
            stalled.removeIf(Future::isDone);
            stalled.stream().limit(random.nextBoolean() ? 1 : stalled.size()).forEach(this::answer);
            stalled.clear();
            phase = next;
            error = pick(ERRORS);
        }

        private <T> T fake(Class<T> port) {
            return port.cast(Proxy.newProxyInstance(
                    port.getClassLoader(), new Class<?>[] {port}, (_, method, arguments) -> switch (method.getName()) {
                        case "range" -> read((RangeRequest) arguments[0]);
                        case "hasLeader" -> phase != Phase.STALLS;
                        default -> fake(method.getReturnType());
                    }));
        }

        private CompletableFuture<RangeResponse> read(RangeRequest request) {
            requests.add(request);
            if (phase == Phase.THROWS) {
                throw error.exception();
            }
            CompletableFuture<RangeResponse> read = new CompletableFuture<>();
            inFlight.removeIf(Future::isDone);
            inFlight.add(read);
            after(random.nextInt(20), () -> arrive(read));
            return read;
        }

        private void arrive(CompletableFuture<RangeResponse> read) {
            if (phase == Phase.ANSWERS || phase == Phase.DENIES) {
                answer(read);
            } else if (phase == Phase.FAILS) {
                read.completeExceptionally(error.exception());
            } else if (phase == Phase.STALLS && random.nextBoolean()) {
                stalled.add(read);
            }
        }

        private void answer(CompletableFuture<RangeResponse> read) {
            servedMillis = Math.max(servedMillis, millis);
            RangeResponse none = new RangeResponse(ResponseHeader.ofRevision(1), KeyValues.of(List.of()), false, 0);
            after(
                    random.nextInt(20),
                    phase == Phase.DENIES
                            ? () -> read.completeExceptionally(EtcdError.PERMISSION_DENIED.exception())
                            : () -> read.complete(none));
        }

        private void pass(long length) {
            long end = millis + length;
            while (!timers.isEmpty() && timers.element().dueMillis <= end) {
                Timer timer = timers.remove();
                advanceTo(timer.dueMillis);
                if (timer.handle.complete(null)) {
                    timer.task.run();
                }
            }
            advanceTo(end);
        }

        private void advanceTo(long time) {
            millis = time;
            if (!states.isEmpty() && states.getLast().connected() && millis - servedMillis > ttlMillis / 2) {
                throw new AssertionError("connected " + (millis - servedMillis)
                        + " ms after the last answer, with a TTL of " + ttlMillis);
            }
            if (inFlight.size() > 60) {
                throw new AssertionError("the reads in flight pile up");
            }
        }

        private void after(long delayMillis, Runnable task) {
            var _ = schedule(task, TimeUnit.MILLISECONDS.toNanos(delayMillis));
        }

        /** Overflows during the run. */
        @Override
        public long nanos() {
            return Long.MAX_VALUE + TimeUnit.MILLISECONDS.toNanos(millis - 70_000);
        }

        @Override
        public Future<?> schedule(Runnable task, long delayNanos) {
            Timer timer =
                    new Timer(millis + Math.ceilDiv(delayNanos, 1_000_000), order++, task, new CompletableFuture<>());
            timers.add(timer);
            return timer.handle;
        }
    }
}
