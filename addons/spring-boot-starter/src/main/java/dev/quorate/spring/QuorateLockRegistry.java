/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import dev.quorate.Hold;
import dev.quorate.HoldLostException;
import dev.quorate.Quorate;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Locks of a store, reentrant for each thread. Threads of one process wait in the queue of the store like any others,
 * so the locks are fair, and the registry remembers only those that are held.
 *
 * <p>The owner of a lost lock gets {@link HoldLostException} when it locks again, and from its last {@code unlock}. The
 * first is the heartbeat of {@code LockRegistryLeaderInitiator}, which unlocks after an exception, but would not unlock
 * after the result false.
 */
final class QuorateLockRegistry implements LockRegistry {
    private record Owner(String name, Thread thread) {}

    private record Held(Hold hold, long depth) {}

    private interface Acquisition {
        Optional<Hold> run() throws InterruptedException;
    }

    private final Quorate store;
    private final String prefix;

    /** Only the thread of an entry reads or changes it. */
    private final Map<Owner, Held> held = new ConcurrentHashMap<>();

    QuorateLockRegistry(Quorate store, String prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    @Override
    public Lock obtain(Object key) {
        // The text of any other object may differ between processes, which would then not exclude each other.
        if (!(key instanceof CharSequence || key instanceof Number || key instanceof UUID || key instanceof Enum<?>)) {
            throw new IllegalArgumentException(
                    "the key of a lock must be a text, a number, a UUID or an enum constant");
        }
        String text = key instanceof Enum<?> constant ? constant.name() : key.toString();
        // In the store, the lock a would also wait for the lock a/b.
        return new NamedLock(prefix + text.replace("%", "%25").replace("/", "%2F"));
    }

    /** Returns the number of locks that this registry remembers. */
    int size() {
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
                Optional<Hold> hold = acquisition.run();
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
