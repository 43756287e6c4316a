/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.bench.application;

import dev.quorate.Quorate;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Three instances of an application in one JVM, each with its own member. Equal numbers of calls go through each
 * member, so it does not matter which one leads.
 *
 * <p>The arguments are {@code SYSTEM PORT PORT PORT} for servers, {@code SYSTEM FOLDER PORT} for embedded members,
 * {@code SYSTEM URL} for a database, and {@code zookeeper-server FOLDER PORT MEMBER} to be a server. The program prints
 * a line when it is ready. It answers each line {@code LOAD COUNT} of its input with a line of JSON.
 */
public final class ApplicationLoad {
    private static final int KEYS = 1024;
    private static final int VALUE_BYTES = 256;
    private static final int WRITERS = 64;
    private static final int CONTENDERS = 12;
    private static final int SHARERS = 48;
    private static final int PERMITS = 4;
    private static final String COUNTER = "/counter";
    private static final ExecutorService THREADS = Executors.newCachedThreadPool();

    private record Arrival(long sequence, long nanos) {}

    private interface Work<T> {
        T run(int number) throws Exception;
    }

    private final List<Locking> instances;
    private final List<Callable<AutoCloseable>> ownLocks;
    private final List<Callable<AutoCloseable>> sharedLocks;
    private final BlockingQueue<Arrival> arrivals = new LinkedBlockingQueue<>();
    private final AtomicInteger holding = new AtomicInteger();
    private long sequence;
    private long increments;

    private ApplicationLoad(List<Locking> instances) throws Exception {
        this.instances = instances;
        ownLocks = inParallel(3, number -> instances.get(number).lock("/own" + number));
        sharedLocks = inParallel(CONTENDERS, number -> instances.get(number % 3).lock("/shared"));
        if (!(instances.get(0) instanceof Instance)) {
            return;
        }
        for (int number = 0; number < 3; number++) {
            instance(number).create("/signal" + number, new byte[VALUE_BYTES]);
        }
        repeat(WRITERS, KEYS, (thread, key) -> instance(thread).create("/key" + key, new byte[VALUE_BYTES]));
        for (int number = 0; number < 3; number++) {
            instance(number + 1)
                    .subscribe(
                            "/signal" + number,
                            value -> arrivals.add(
                                    new Arrival(ByteBuffer.wrap(value).getLong(), System.nanoTime())));
        }
    }

    /** Runs until its input ends. */
    public static void main(String[] arguments) throws Exception {
        if (arguments[0].equals("zookeeper-server")) {
            CuratorInstance.serve(
                    Path.of(arguments[1]), Integer.parseInt(arguments[3]), Integer.parseInt(arguments[2]));
            Thread.currentThread().join();
        }
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            thread.getThreadGroup().uncaughtException(thread, failure);
            Runtime.getRuntime().halt(1);
        });
        if (arguments[0].equals("registry")) {
            RegistryInstance.createTables(arguments[1]);
        }
        ApplicationLoad load = new ApplicationLoad(inParallel(3, number -> open(arguments, number)));
        System.out.println("{}");
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split(" ", 2);
            System.out.println(load.run(words[0], Integer.parseInt(words[1])));
        }
        Runtime.getRuntime().halt(0);
    }

    private static Locking open(String[] arguments, int number) throws Exception {
        if (arguments.length == 2) {
            return arguments[0].equals("registry")
                    ? RegistryInstance.connect(arguments[1])
                    : new QuorateInstance(Quorate.open(arguments[1]));
        }
        boolean embedded = arguments.length == 3;
        int port = Integer.parseInt(arguments[embedded ? 2 : number + 1]);
        Path folder = Path.of(arguments[1], "m" + number);
        return switch (arguments[0]) {
            case "quorate" ->
                embedded ? QuorateInstance.embed(folder, number + 1, port) : QuorateInstance.connect(port);
            case "etcd" -> JetcdInstance.connect(port);
            case "zookeeper" -> {
                if (embedded) {
                    CuratorInstance.serve(folder, number + 1, port);
                }
                yield new CuratorInstance(embedded ? port + number : port);
            }
            default -> throw new IllegalArgumentException("unknown system " + arguments[0]);
        };
    }

    private Instance instance(int number) {
        return (Instance) instances.get(number % 3);
    }

    private String run(String load, int count) throws Exception {
        long start = System.nanoTime();
        long[] nanos = switch (load) {
            case "lock" ->
                repeat(
                        1,
                        count,
                        (thread, number) -> ownLocks.get(number % 3).call().close());
            case "handover" -> repeat(CONTENDERS, count, (thread, number) -> hold(sharedLocks.get(thread), 1, 1));
            case "permit" ->
                repeat(
                        SHARERS,
                        count,
                        (thread, number) -> hold(sharing(thread).permit("/permits", PERMITS), 1, PERMITS));
            case "read" -> repeat(SHARERS, count, (thread, number) -> readOrWrite(sharing(thread), number % 10 == 0));
            case "pass" -> passes(count);
            case "put" -> repeat(WRITERS, count, (thread, number) -> putAnywhere(instance(thread)));
            case "callback" -> callbacks(count);
            case "counter" ->
                repeat(WRITERS, count, (thread, number) -> instance(thread).increment(COUNTER));
            case "add" ->
                repeat(WRITERS, count, (thread, number) -> instance(thread).add(COUNTER));
            default -> throw new IllegalArgumentException("unknown load " + load);
        };
        double rate = count * 1e9 / (System.nanoTime() - start);
        if (load.equals("counter") || load.equals("add")) {
            checkCounter(count);
        }
        Arrays.sort(nanos);
        return "{\"throughput\": %s, \"p50\": %s, \"p99\": %s}"
                .formatted(rate, nanos[count / 2] / 1e6, nanos[count * 99 / 100] / 1e6);
    }

    /** Finds the count by one more increment, because a read of ZooKeeper may be stale. */
    private void checkCounter(int added) throws Exception {
        increments += added + 1;
        long stored = instance(0).increment(COUNTER);
        if (stored != increments) {
            throw new IllegalStateException("the counter is " + stored + " after " + increments + " increments");
        }
    }

    private Sharing sharing(int number) {
        return (Sharing) instances.get(number % 3);
    }

    private void readOrWrite(Sharing instance, boolean writes) throws Exception {
        hold(instance.readWriteLock("/read", writes), writes ? SHARERS : 1, SHARERS);
    }

    private void hold(Callable<AutoCloseable> lock, int weight, int capacity) throws Exception {
        AutoCloseable hold = lock.call();
        if (holding.addAndGet(weight) > capacity) {
            throw new IllegalStateException("the lock has too many holders");
        }
        holding.addAndGet(-weight);
        hold.close();
    }

    /** Returns the times from the start of a release until a waiter in another instance has the lock. */
    private long[] passes(int count) throws Exception {
        long[] nanos = new long[count];
        for (int number = 0; number < count; number++) {
            AutoCloseable hold = sharedLocks.get(number % 3).call();
            Callable<AutoCloseable> next = sharedLocks.get((number + 1) % 3);
            Future<Long> acquired = THREADS.submit(() -> {
                AutoCloseable taken = next.call();
                long now = System.nanoTime();
                taken.close();
                return now;
            });
            Thread.sleep(40 + 100L * number / count); // covers a polling interval evenly
            long start = System.nanoTime();
            hold.close();
            nanos[number] = acquired.get() - start;
        }
        return nanos;
    }

    private static void putAnywhere(Instance instance) throws Exception {
        byte[] value = new byte[VALUE_BYTES];
        ThreadLocalRandom.current().nextBytes(value);
        instance.put("/key" + ThreadLocalRandom.current().nextInt(KEYS), value);
    }

    /** Returns the times from the start of a write to the callback in another instance. */
    private long[] callbacks(int count) throws Exception {
        long[] nanos = new long[count];
        for (int number = 0; number < count; number++) {
            byte[] value = ByteBuffer.allocate(VALUE_BYTES).putLong(++sequence).array();
            long start = System.nanoTime();
            instance(number).put("/signal" + number % 3, value);
            Arrival arrival;
            do {
                arrival = Objects.requireNonNull(arrivals.poll(20, TimeUnit.SECONDS), "no callback within 20 s");
            } while (arrival.sequence != sequence);
            nanos[number] = arrival.nanos - start;
        }
        return nanos;
    }

    private interface Step {
        void run(int thread, int number) throws Exception;
    }

    /** Lets some threads share a number of steps, and returns the time of each step. */
    private static long[] repeat(int threads, int count, Step step) throws Exception {
        long[] nanos = new long[count];
        AtomicInteger next = new AtomicInteger();
        inParallel(threads, thread -> {
            for (int number = next.getAndIncrement(); number < count; number = next.getAndIncrement()) {
                long start = System.nanoTime();
                step.run(thread, number);
                nanos[number] = System.nanoTime() - start;
            }
            return true;
        });
        return nanos;
    }

    private static <T> List<T> inParallel(int threads, Work<T> work) throws Exception {
        List<Future<T>> running = new ArrayList<>();
        for (int thread = 0; thread < threads; thread++) {
            int number = thread;
            running.add(THREADS.submit(() -> work.run(number)));
        }
        List<T> results = new ArrayList<>();
        for (Future<T> each : running) {
            results.add(each.get());
        }
        return results;
    }
}
