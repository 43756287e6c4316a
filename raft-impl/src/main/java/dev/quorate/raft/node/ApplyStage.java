/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.raft.spi.StateSnapshot;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The apply thread. It gets the next work only after it has finished the previous one, so a batch contains all entries
 * that were committed meanwhile.
 *
 * <p>When the log thread is idle, it may apply a short batch itself ({@link #runIfShort}), which saves a thread switch
 * for a single write. Work is removed from {@code next} before it runs, so two threads never run the same work or use
 * the state machine at the same time.
 */
final class ApplyStage {
    private static final int SHORT_ENTRIES = 4;
    private static final int SHORT_BYTES = 16 << 10;

    /** Work for the state machine. */
    interface Work {
        /** Runs the work and returns the result, a message for the mailbox. */
        Object run(StateMachine machine);

        /** Returns whether the log thread may run it. */
        boolean isShort(StateMachine machine);
    }

    /** Applies entries. */
    record Batch(List<Entry> entries) implements Work {
        @Override
        public Object run(StateMachine machine) {
            return new Applied(entries, machine.apply(entries));
        }

        @Override
        public boolean isShort(StateMachine machine) {
            if (entries.size() > SHORT_ENTRIES) {
                return false;
            }
            int bytes = 0;
            for (int i = 0; i < entries.size(); i++) {
                Entry entry = entries.get(i);
                bytes += entry.data().length();
                if (bytes > SHORT_BYTES || !machine.isShort(entry)) {
                    return false;
                }
            }
            return true;
        }
    }

    /** Result of {@link Batch}: the applied entries, and the indexes of rejected configuration changes. */
    record Applied(List<Entry> entries, List<Long> refused) {}

    /** Takes a snapshot for a follower that needs dropped entries. */
    record TakeSnapshot(Message message) implements Work {
        @Override
        public Object run(StateMachine machine) {
            try {
                return new TakenSnapshot(message, machine.takeSnapshot(), null);
            } catch (RuntimeException e) {
                return new TakenSnapshot(message, null, e);
            }
        }

        @Override
        public boolean isShort(StateMachine machine) {
            return false;
        }
    }

    /** Result of {@link TakeSnapshot}: the snapshot or the failure. */
    record TakenSnapshot(
            Message message,
            @Nullable StateSnapshot state,
            @Nullable RuntimeException failure) {}

    /** Replaces the state by a received snapshot. */
    record Install(Snapshot snapshot) implements Work {
        @Override
        public Object run(StateMachine machine) {
            machine.installSnapshot(snapshot);
            return new Installed(snapshot);
        }

        @Override
        public boolean isShort(StateMachine machine) {
            return false;
        }
    }

    /** Result of {@link Install}. */
    record Installed(Snapshot snapshot) {}

    private final StateMachine stateMachine;
    private final Consumer<Object> onDone;
    private final Consumer<Throwable> onFailure;
    private final Workers.Worker worker;
    private final AtomicReference<@Nullable Work> next = new AtomicReference<>();
    private volatile boolean failed;

    ApplyStage(StateMachine stateMachine, Workers workers, Consumer<Object> onDone, Consumer<Throwable> onFailure) {
        this.stateMachine = stateMachine;
        this.onDone = onDone;
        this.onFailure = onFailure;
        worker = workers.make("quorate-raft-apply", this::work);
    }

    void start() {
        worker.start();
    }

    void wake() {
        worker.wake();
    }

    void stop() {
        worker.stop();
    }

    /**
     * Sets the next work; the previous one must be finished. The caller then wakes this thread or runs the work itself.
     */
    void offer(Work work) {
        if (!next.compareAndSet(null, work)) {
            throw new IllegalStateException("the previous work is still pending");
        }
    }

    /** Runs pending work on the calling thread if it is short, and wakes the apply thread otherwise. */
    void runIfShort() {
        Work waiting = next.get();
        while (waiting != null && waiting.isShort(stateMachine)) {
            // The apply thread may have taken this work meanwhile, and the next one may be long.
            if (next.compareAndSet(waiting, null)) {
                run(waiting);
            }
            waiting = next.get();
        }
        if (waiting != null) {
            wake();
        }
    }

    /** Wakes the apply thread if work is pending. */
    void wakeIfWaiting() {
        if (next.get() != null) {
            wake();
        }
    }

    private void work() {
        run(next.getAndSet(null));
    }

    private void run(@Nullable Work work) {
        if (work == null || failed) {
            return;
        }
        try {
            onDone.accept(work.run(stateMachine));
        } catch (RuntimeException | Error e) {
            failed = true;
            onFailure.accept(e);
        }
    }
}
