/* SPDX-License-Identifier: Apache-2.0 */
import dev.quorate.Change;
import dev.quorate.Hold;
import dev.quorate.Quorate;
import dev.quorate.Subscription;
import dev.quorate.UnknownOutcomeException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * An application of dev/test/rolling. It opens the store of a URL, writes, watches all keys and holds a lock. At SIGTERM it
 * closes the store under its writers. It prints each fault in a line that begins with FAULT.
 */
final class Instance {
    private static final int WRITERS = 3;
    private static volatile boolean closing;
    private static long revision;

    public static void main(String[] arguments) throws InterruptedException {
        Quorate store = Quorate.open(arguments[0]);
        Hold hold = store.lock("lock-" + UUID.randomUUID());
        Subscription watch = store.watch("", changes -> changes.forEach(Instance::check));
        List<Thread> writers = new ArrayList<>();
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new Thread(() -> write(store)));
        }
        writers.forEach(Thread::start);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            if (!hold.isHeld() || watch.ended().toCompletableFuture().isDone()) {
                System.out.println("FAULT: the lock or the watch was lost");
            }
            closing = true;
            store.close();
            while (writers.stream().anyMatch(Thread::isAlive)) {
                Thread.yield();
            }
        }));
        System.out.println("ready to serve client requests");
    }

    private static void check(Change change) {
        if (revision != 0 && change.revision() != revision && change.revision() != revision + 1) {
            System.out.println("FAULT: the watch has reported revision " + change.revision() + " after " + revision);
        }
        revision = change.revision();
    }

    /** Ends when the closed store refuses a write. */
    private static void write(Quorate store) {
        while (true) {
            try {
                store.put("java/" + UUID.randomUUID(), "value");
            } catch (RuntimeException e) {
                if (closing && !(e instanceof UnknownOutcomeException)) {
                    return;
                }
                System.out.println("FAULT: " + e);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
    }
}
