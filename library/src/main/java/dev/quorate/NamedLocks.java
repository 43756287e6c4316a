/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;

/**
 * Locks of a store as {@link Lock}, reentrant for each thread. Thread-safe.
 *
 * <p>The locks are as {@linkplain Quorate#lock(String) fair} as those of the store, and an instance remembers only
 * those that their owner has not unlocked. Two instances exclude each other like two processes, also on one thread, so
 * a program needs one for each prefix.
 *
 * <p>A lock can be {@linkplain Hold lost}. Its owner then gets {@link HoldLostException} when it locks again, and from
 * its last {@code unlock}. The locks have no conditions.
 */
@API(status = API.Status.STABLE)
public final class NamedLocks {
    private record Owner(String name, Thread thread) {}

    private record Held(Hold hold, long depth) {}

    private interface Acquisition {
        Optional<Hold> run() throws InterruptedException;
    }

    private final Quorate store;
    private final String prefix;
    private final UnaryOperator<Hold> onAcquired;

    /** Only the thread of an entry reads or changes it. */
    private final Map<Owner, Held> held = new ConcurrentHashMap<>();

    /**
     * Creates the locks of a prefix.
     *
     * @param prefix start of their names in the store, such as {@code locks/}
     */
    public NamedLocks(Quorate store, String prefix) {
        this.store = Arguments.present(store, "store");
        this.prefix = Arguments.present(prefix, "prefix");
        onAcquired = hold -> hold;
    }

    /**
     * Creates locks with a {@linkplain Hold#expireAfter maximum hold time}, which counts from a thread's outermost
     * acquisition. The owner of an expired lock must still unlock it.
     */
    public NamedLocks(Quorate store, String prefix, Duration maxHoldTime) {
        this.store = Arguments.present(store, "store");
        this.prefix = Arguments.present(prefix, "prefix");
        Arguments.positive(maxHoldTime, "maximum hold time");
        onAcquired = hold -> hold.expireAfter(maxHoldTime);
    }

    /** Returns the lock with a name, which may be any text. This is cheap, and all results for a name are one lock. */
    public Lock get(String name) {
        return new NamedLock(inStore(name));
    }

    /** Returns the {@linkplain Quorate#holder(String) holder} of the lock with a name, if it has one. */
    public Optional<Entry> holder(String name) {
        return store.holder(inStore(name));
    }

    /**
     * Returns the hold with which this thread owns the lock with a name, to fence writes or to learn of a loss. It is
     * empty if this thread has not locked it. Only {@code unlock} gives it up, so its {@code close} throws
     * {@link IllegalStateException}, and it outlasts an invalid time for {@code expireAfter}.
     */
    public Optional<Hold> hold(String name) {
        return Optional.ofNullable(held.get(new Owner(inStore(name), Thread.currentThread())))
                .map(own -> new LentHold(own.hold()));
    }

    private String inStore(String name) {
        return prefix + Arguments.present(name, "name");
    }

    /** Returns the number of locks that this instance remembers. */
    @API(status = API.Status.INTERNAL)
    public int size() {
        return held.size();
    }

    private final class NamedLock implements Lock {
        private final String name;

        NamedLock(String name) {
            this.name = name;
        }

        @Override
        public void lock() {
            enterDespiteInterrupts(() -> Optional.of(store.lock(name)));
        }

        @Override
        public void lockInterruptibly() throws InterruptedException {
            enter(() -> Optional.of(store.lock(name)));
        }

        @Override
        public boolean tryLock() {
            return enterDespiteInterrupts(() -> store.tryLock(name, Duration.ZERO));
        }

        @Override
        public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
            return enter(() -> store.tryLock(name, Duration.ofNanos(unit.toNanos(time))));
        }

        @SuppressWarnings("InterruptedInCatchBlock") // the flag is set again at the end
        private boolean enterDespiteInterrupts(Acquisition acquisition) {
            boolean interrupted = false;
            try {
                while (true) {
                    try {
                        return enter(acquisition);
                    } catch (InterruptedException e) {
                        interrupted = true;
                        Thread.interrupted(); // the next attempt needs a clear flag
                    }
                }
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }

        private boolean enter(Acquisition acquisition) throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            Owner owner = new Owner(name, Thread.currentThread());
            Held before = held.get(owner);
            if (before == null) {
                Optional<Hold> hold = acquisition.run().map(onAcquired);
                hold.ifPresent(acquired -> held.put(owner, new Held(acquired, 1)));
                return hold.isPresent();
            } else if (!before.hold().isHeld()) {
                throw new HoldLostException("the lock " + name + " is lost; unlock it before locking it again");
            }
            held.put(owner, new Held(before.hold(), before.depth() + 1));
            return true;
        }

        @Override
        public void unlock() {
            Owner owner = new Owner(name, Thread.currentThread());
            Held before = held.get(owner);
            if (before == null) {
                throw new IllegalMonitorStateException("this thread does not hold the lock " + name);
            } else if (before.depth() > 1) {
                held.put(owner, new Held(before.hold(), before.depth() - 1));
            } else {
                held.remove(owner);
                before.hold().close();
            }
        }

        @Override
        public Condition newCondition() {
            throw new UnsupportedOperationException("a lock of Quorate has no conditions");
        }

        @Override
        public String toString() {
            return "the lock " + name;
        }
    }
}
