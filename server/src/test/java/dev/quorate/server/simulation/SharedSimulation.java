/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.seed.Tally;
import dev.quorate.log.shared.log.LogOptions;
import dev.quorate.raft.simulation.Chance;
import dev.quorate.raft.simulation.Rules;
import dev.quorate.raft.simulation.Violation;
import dev.quorate.server.config.Flags;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Whole members on a fake database, with one thread and one seed. This class has the time and the instances, and
 * {@link SharedEpisodes} decides what happens. Numbered rules are those of the ADR on the log in a database.
 */
final class SharedSimulation implements Rules, Chance {
    static final long MILLI = 1_000_000;
    static final long SECOND = 1000 * MILLI;

    private record Task(long due, long number, Runnable work) {}

    final Tally<SharedEvent> tally = new Tally<>(SharedEvent.class);
    final List<SharedInstance> instances = new ArrayList<>();
    /** The problems for which the current episode has given a cause. */
    final Set<ProblemCode> excused = EnumSet.noneOf(ProblemCode.class);

    final SharedHistory history = new SharedHistory(this);
    final SharedDatabase database;
    final SharedClients clients = new SharedClients(this);
    final SharedLeases leases = new SharedLeases(this);
    final LogOptions options;
    /** The usual number of instances. */
    final int size;
    /** The time between the requests of clients; 0 for no load. */
    int pauseMillis;
    /** Whether new instances issue JWTs. */
    boolean signsTokens;
    /** The TTL of simple tokens on new instances. */
    int tokenTtlSeconds = Flags.AUTH_TOKEN_TTL.defaultValue();
    /** False while the conditions of the promise are not met, so that revisions may repeat. */
    boolean promised = true;

    String episode = "startup";

    private final SplittableRandom random;
    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::due).thenComparingLong(Task::number));
    private @Nullable Violation violation;
    private long nanos;
    private long made;
    private long started;
    private long trace;

    SharedSimulation(long seed) {
        random = new SplittableRandom(seed);
        options = new LogOptions(2000L << dice(5), 512 << dice(4));
        database = new SharedDatabase(this);
        size = 2 + dice(3);
    }

    @Override
    public int dice(int bound) {
        int value = random.nextInt(bound);
        trace = 31 * trace + value;
        return value;
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(dice(choices.size()));
    }

    @Override
    public Violation violated(String rule, Object... values) {
        if (violation == null) {
            violation = new Violation(rule, episode, nanos / MILLI + " ms", Arrays.asList(values));
        }
        return violation;
    }

    long nanos() {
        return nanos;
    }

    /** Returns the number of events outside of the instances: statements, replies, requests and faults. */
    long events() {
        return made;
    }

    void after(long delayNanos, Runnable work) {
        tasks.add(new Task(nanos + delayNanos, ++made, work));
    }

    SharedInstance start() {
        return start(0, 0);
    }

    /** See the constructor of {@link SharedInstance}. */
    SharedInstance start(long quotaBytes, long heapBytes) {
        SharedInstance instance = new SharedInstance(this, ((long) dice(256) << 16) + ++started, quotaBytes, heapBytes);
        instances.add(instance);
        return instance;
    }

    /** Returns the instances that clients can reach. */
    List<SharedInstance> serving() {
        return instances.stream()
                .filter(one -> one.serves() && one.connection.clone == null)
                .toList();
    }

    void pass(long duration) {
        runUntil(duration, () -> false);
    }

    void await(int seconds, String rule, BooleanSupplier condition) {
        runUntil(seconds * SECOND, condition);
        require(condition.getAsBoolean(), rule, instances);
    }

    /** Returns the response to a request that must succeed. */
    <T> T get(CompletableFuture<T> request) {
        await(30, "each request ends", request::isDone);
        try {
            return request.join();
        } catch (CompletionException e) {
            throw violated("a request succeeds without faults", e, instances);
        }
    }

    boolean fails(CompletableFuture<?> request) {
        await(30, "each request ends", request::isDone);
        return request.isCompletedExceptionally();
    }

    boolean failsWith(EtcdError error, CompletableFuture<?> request) {
        return fails(request)
                && request.handle((response, failure) -> is(error, failure)).join();
    }

    static boolean is(EtcdError error, Throwable failure) {
        return EtcdException.causeOf(failure) instanceof EtcdException known && known.is(error);
    }

    void runUntil(long duration, BooleanSupplier condition) {
        long end = nanos + duration;
        runReady();
        while (nanos < end && !condition.getAsBoolean()) {
            long delay = Math.min(end, tasks.isEmpty() ? end : tasks.element().due) - nanos;
            for (SharedInstance instance : instances) {
                delay = Math.min(delay, instance.idleNanos());
            }
            nanos += Math.max(MILLI / 10, delay);
            runReady();
        }
    }

    private void runReady() {
        List<Runnable> ready = new ArrayList<>();
        for (int steps = 0; violation == null; steps++) {
            require(steps < 100_000, "no instance spins");
            ready.clear();
            if (!tasks.isEmpty() && tasks.element().due <= nanos) {
                ready.add(() -> tasks.remove().work.run());
            }
            instances.forEach(instance -> instance.addReady(ready));
            if (ready.isEmpty()) {
                return;
            }
            oneOf(ready).run();
        }
        throw violation;
    }

    String summary() {
        return nanos / SECOND + " s, " + tally + ", trace " + Long.toHexString(trace);
    }
}
