/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.inbound.Services;
import dev.quorate.api.inbound.WatchStream;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.waiting.Conditions;
import dev.quorate.recipe.Claim;
import dev.quorate.recipe.Claims;
import dev.quorate.recipe.FullHeap;
import dev.quorate.recipe.LeasedStore;
import dev.quorate.recipe.ManualRecovery;
import dev.quorate.spi.Store;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.logging.Logger;
import java.util.stream.Stream;

/**
 * Program in which a lock or a candidate waits, holds through a recovery, loses its lease, holds again and is closed.
 * In each run, another response, signal, timer or callback meets a heap with only a few free bytes. It prints the first
 * run that does not reach its end, and needs the JVM of {@link StarvedListeners}.
 */
final class StarvedHolders {
    private static final Logger LOG = Logger.getLogger("dev.quorate");
    private static final Bytes NAME = Bytes.utf8("a");
    private static final Duration TTL = Duration.ofSeconds(10);
    private static final Duration PATIENCE = Duration.ofSeconds(20);
    private static final Duration PAUSE = Duration.ofMillis(1);

    private enum Kind {
        LOCK,
        CANDIDATE
    }

    private final ManualRecovery scheduler = new ManualRecovery();
    private final LeasedStore member = new LeasedStore(); // guarded by itself
    private final Queue<Runnable> requests = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> events = new ConcurrentLinkedQueue<>();
    private final AtomicInteger terms = new AtomicInteger();
    private final Quorate store;
    private final int freeBytes;
    private int untilStarved; // in events
    private volatile boolean holding;
    private volatile boolean closing;

    private StarvedHolders(int starvedEvent, int freeBytes) {
        untilStarved = starvedEvent;
        this.freeBytes = freeBytes;
        Store opened = new Store((Services) deferred(Services.class, member.services), null, () -> {}, () -> "");
        store = new DefaultQuorate(new Context(new Client(opened, events::add, scheduler, TTL.toNanos(), TTL)));
    }

    /** Takes the numbers of free bytes. */
    public static void main(String[] arguments) {
        LOG.setUseParentHandlers(false);
        Thread.setDefaultUncaughtExceptionHandler((_, thrown) -> {
            if (!FullHeap.note(thrown)) {
                thrown.printStackTrace();
            }
        });
        for (Kind kind : Kind.values()) {
            new StarvedHolders(-1, 0).run(kind); // initializes all classes
        }
        for (String bytes : arguments) {
            for (Kind kind : Kind.values()) {
                StarvedHolders last;
                int event = 0;
                do {
                    last = new StarvedHolders(event, Integer.parseInt(bytes));
                    String missing = last.run(kind);
                    if (!missing.isEmpty()) {
                        System.out.println(kind + " is silent after event " + event + " with " + bytes
                                + " free bytes, and lacks " + missing);
                        return;
                    }
                    event++;
                } while (last.untilStarved < 0);
            }
        }
    }

    /** Returns what has not happened, or nothing. */
    private String run(Kind kind) {
        Claim rival = new Claims(member, TTL.toSeconds()).enqueue(member.services, NAME, NAME);
        Runnable close = kind == Kind.LOCK ? startLock() : store.lead("a", "a", this::lead)::close;
        if (!reaches(() -> keys() == 2) || holding) {
            return "its place in the queue";
        }
        atMember(rival::release);
        if (!reaches(() -> holding)) {
            return "its first term";
        }
        int term = terms.get();
        FullHeap.note(new OutOfMemoryError());
        events.add(scheduler::recoverIfNoted);
        if (!reaches(() -> true) || !holding || terms.get() != term) {
            return "its term after a recovery";
        }
        atMember(() -> List.copyOf(member.leases).forEach(member.services.leases()::revoke));
        if (!reaches(() -> holding && terms.get() > term)) {
            return "a term after the loss";
        }
        closing = true;
        Thread closer = start(close);
        return reaches(() -> !closer.isAlive() && !holding && keys() == 0) ? "" : "its release";
    }

    private void lead(Hold hold) throws InterruptedException {
        try {
            begin();
            new CountDownLatch(1).await();
        } finally {
            holding = false;
        }
    }

    private void begin() {
        terms.incrementAndGet();
        holding = true;
    }

    /** Returns what ends the holder. */
    private Runnable startLock() {
        return start(() -> {
            while (!closing) {
                try (Hold hold = store.lock("a")) {
                    CompletableFuture<Void> lost = hold.lost().toCompletableFuture();
                    begin();
                    lost.get();
                } catch (InterruptedException | ExecutionException | HoldLostException | OutOfMemoryError _) {
                    // the loop decides whether to lock again
                } finally {
                    holding = false;
                }
            }
        })::interrupt;
    }

    private static Thread start(Runnable work) {
        return Thread.ofPlatform().name("quorate-application").daemon().start(work);
    }

    /** Serves the client, and lets its time pass, until a condition holds and nothing is left to do. */
    private boolean reaches(BooleanSupplier condition) {
        return Conditions.holdsWithin(PATIENCE, PAUSE, () -> {
            events.addAll(scheduler.pass(Duration.ofMillis(25)));
            do {
                serve();
                scheduler.recoverIfNoted();
                Conditions.holdsWithin(PATIENCE, PAUSE, StarvedHolders::othersWait);
            } while (!requests.isEmpty() || !events.isEmpty());
            return condition.getAsBoolean();
        });
    }

    private static boolean othersWait() {
        Thread[] all = new Thread[64];
        return Stream.of(all)
                .limit(Thread.enumerate(all))
                .filter(thread -> thread.getName().startsWith("quorate-"))
                .noneMatch(thread -> thread.getState() == Thread.State.RUNNABLE);
    }

    private void serve() {
        for (Runnable request = requests.poll(); request != null; request = requests.poll()) {
            atMember(request);
        }
        Runnable event = events.poll();
        if (event != null && untilStarved-- == 0) {
            StarvedListeners.starve(event, freeBytes);
            FullHeap.note(new OutOfMemoryError()); // as the timer's own probe does
        } else if (event != null) {
            event.run();
        }
    }

    private void atMember(Runnable work) {
        synchronized (member) {
            work.run();
        }
    }

    private long keys() {
        RangeRequest all = RangeRequest.builder(KeyRange.prefix(NAME)).limit(9).build();
        synchronized (member) {
            return member.services.kv().range(all).join().count();
        }
    }

    /** Returns a port whose requests wait for the main thread, and whose responses and signals are events. */
    private Object deferred(Class<?> port, Object target) {
        return Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, (_, method, arguments) -> {
            Class<?> type = method.getReturnType();
            if (type == CompletableFuture.class) {
                CompletableFuture<Object> response = new CompletableFuture<>();
                requests.add(() -> respond((CompletableFuture<?>) invoke(method, target, arguments), response));
                return response;
            } else if (type == WatchStream.class) {
                Runnable signal = (Runnable) arguments[0];
                arguments[0] = (Runnable) () -> events.add(signal);
            }
            Object result = invoke(method, target, arguments);
            return type.isInterface() ? deferred(type, result) : result;
        });
    }

    private void respond(CompletableFuture<?> outcome, CompletableFuture<Object> response) {
        var _ = outcome.whenComplete((value, failure) -> events.add(() -> {
            var _ = failure == null ? response.complete(value) : response.completeExceptionally(failure);
        }));
    }

    private Object invoke(Method method, Object target, Object[] arguments) {
        synchronized (member) {
            try {
                return method.invoke(target, arguments);
            } catch (IllegalAccessException | InvocationTargetException e) {
                if (e.getCause() instanceof Error error) {
                    throw error;
                }
                throw new IllegalStateException(e);
            }
        }
    }
}
