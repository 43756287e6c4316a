/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.model.Compare;
import dev.quorate.recipe.Turns;
import dev.quorate.recipe.WorkLog;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Joins one client's waiting calls of {@link Quorate#add} into updates. Thread-safe.
 *
 * <p>A counter has a virtual thread while calls wait. No caller makes the update, because its interrupt would abort the
 * write of the others. Nor does the client's executor, whose only thread may be a caller. Each run of the update's
 * function takes all calls that wait then, so a lost comparison makes the next write larger.
 */
final class Counters {
    private static final ThreadFactory THREADS = Thread.ofVirtual()
            .name("quorate-counter")
            .inheritInheritableThreadLocals(false)
            .factory();

    private record Name(Bytes storedKey, List<Compare> guards) {}

    private final Map<Name, Counter> counters = new ConcurrentHashMap<>();

    /** One call. The monitor of its counter guards its mutable fields. */
    private static final class Addition {
        final Context context;
        final long amount;
        final boolean listener = Turns.isExempt();
        final CompletableFuture<Long> result = new CompletableFuture<>();
        boolean precedes; // it began before the current request, whose response may therefore fail it
        boolean sent; // it is a part of the latest write
        boolean overdue;
        long sum;

        Addition(Context context, long amount) {
            this.context = context;
            this.amount = amount;
        }
    }

    long add(Context context, Bytes key, long amount) {
        Context.requireNoInterrupt(false);
        Name name = new Name(context.storedKey(key), context.fence().guards());
        Addition call = new Addition(context, amount);
        while (true) {
            Counter counter = counters.computeIfAbsent(name, _ -> new Counter(name, context));
            if (counter.enter(call)) {
                return counter.await(call);
            }
        }
    }

    private final class Counter {
        private final Name name;
        private final Quorate store; // without a namespace, which may be closed while other calls wait
        private final Set<Addition> calls = new LinkedHashSet<>(); // guarded by this, like the next field
        private @Nullable Thread writer;

        Counter(Name name, Context context) {
            this.name = name;
            store = new DefaultQuorate(context.root(), context.fence(), false);
        }

        /** Returns false if this counter has just ended. */
        synchronized boolean enter(Addition call) {
            if (counters.get(name) != this) {
                return false;
            } else if (writer == null || !writer.isAlive()) { // a full heap may have ended it
                var _ = calls.removeIf(earlier -> earlier.sent); // never again; they time out with an unknown outcome
                writer = THREADS.newThread(this::write);
                writer.start();
            }
            return calls.add(call);
        }

        long await(Addition call) {
            try {
                while (true) {
                    try {
                        return Turns.await(call.result, call.context.client().limitNanos);
                    } catch (TimeoutException _) {
                        timeOut(call);
                    }
                }
            } catch (InterruptedException e) {
                throw Context.interrupted(e, leave(call));
            } catch (ExecutionException e) {
                throw switch (e.getCause()) { // with the caller's stack trace
                    case QuorateException failure -> failure.copy();
                    case ArithmeticException overflow -> new ArithmeticException(overflow.getMessage());
                    case null, default ->
                        new IllegalStateException(Context.causeOf(e).getMessage(), e.getCause());
                };
            }
        }

        /** Returns only for a write in flight, which has a timeout of its own. */
        private synchronized void timeOut(Addition call) {
            if (!call.sent || call.overdue) {
                throw call.context.timeout(leave(call));
            }
            call.overdue = true;
        }

        /** Returns whether the amount may have been added. */
        private synchronized boolean leave(Addition call) {
            calls.remove(call);
            return call.sent;
        }

        private void write() {
            while (beginUpdate()) {
                try {
                    store.update(name.storedKey, this::next);
                    succeed();
                } catch (CancellationException _) {
                    // no amount was left to add
                } catch (UnknownOutcomeException e) {
                    fail(call -> call.sent, e);
                } catch (RuntimeException e) {
                    fail(call -> call.precedes, e);
                }
            }
        }

        private synchronized boolean beginUpdate() {
            if (calls.isEmpty()) {
                counters.remove(name);
                return false;
            }
            calls.forEach(call -> call.precedes = true);
            Turns.setExempt(calls.stream().anyMatch(call -> call.listener));
            return true;
        }

        /** The update's function. An earlier write of the update has lost its comparison. */
        private synchronized Bytes next(Optional<Entry> current) {
            calls.forEach(call -> call.sent = false);
            long stored = current.map(this::parse).orElse(0L);
            long sum = stored;
            for (Addition call : List.copyOf(calls)) {
                RuntimeException failure = failureOf(call, stored);
                call.precedes = true;
                if (failure != null) {
                    calls.remove(call);
                    call.result.completeExceptionally(failure);
                } else if (!overflows(sum, call.amount)) { // otherwise it waits, because this write may fail
                    sum += call.amount;
                    call.sum = sum;
                    call.sent = true;
                }
            }
            if (calls.stream().noneMatch(call -> call.sent)) {
                throw new CancellationException();
            }
            return Bytes.utf8(Long.toString(sum));
        }

        private long parse(Entry entry) {
            try {
                return Long.parseLong(entry.text());
            } catch (NumberFormatException _) {
                String text = subject() + " is not a decimal number of 64 bits; correct or delete that key";
                throw Context.failure(new EtcdException(StatusCode.FAILED_PRECONDITION, text), false);
            }
        }

        private @Nullable RuntimeException failureOf(Addition call, long stored) {
            if (call.context.isClosed()) {
                return Context.failure(EtcdError.CONTEXT_CANCELED.exception(), false);
            } else if (call.overdue) {
                String text = "other writes have changed " + subject()
                        + " first until the time limit; try again, or spread the contention over several keys";
                return call.context.failureInOutage(new EtcdException(StatusCode.ABORTED, text), false);
            } else if (call.precedes && overflows(stored, call.amount)) {
                return new ArithmeticException(subject() + " would overflow, so nothing was added");
            }
            return null;
        }

        private String subject() {
            return "the counter " + WorkLog.quote(name.storedKey.toUtf8());
        }

        private synchronized void succeed() {
            calls.removeIf(call -> call.sent && call.result.complete(call.sum));
        }

        private synchronized void fail(Predicate<Addition> reached, RuntimeException failure) {
            calls.removeIf(call -> reached.test(call) && call.result.completeExceptionally(failure));
        }
    }

    private static boolean overflows(long value, long amount) {
        return amount > 0 ? value > Long.MAX_VALUE - amount : value < Long.MIN_VALUE - amount;
    }
}
