/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.StateMachine;
import dev.quorate.raft.spi.StateSnapshot;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SnapshotTriggerTest {
    private final Machine machine = new Machine();
    private final List<Long> due = new ArrayList<>();
    private final SnapshotTrigger trigger = new SnapshotTrigger(
            machine, LogLimits.of(10_000, 5_000, 1L << 30), 5, 0, Immediate::new, due::add, failure -> {
                throw new AssertionError(failure);
            });

    @Test
    void isNotDueAfterFewEntries() {
        trigger.applied(6, 100);
        assertThat(due).isEmpty();
    }

    @Test
    void isDueAfterOneEntryIfTheStateMachineRequestsIt() {
        machine.requested = true;
        trigger.applied(6, 100);
        assertThat(due).as("index, after a flush").containsExactly(6L);
        assertThat(trigger.isDue(6)).isTrue();
        trigger.queryCompleted();
        trigger.applied(7, 100);
        assertThat(due).containsExactly(6L);
    }

    @Test
    void remembersARequestWhileStorageIsQueried() {
        machine.requested = true;
        trigger.applied(6, 100);
        machine.requested = true;
        trigger.applied(7, 100);
        assertThat(due).containsExactly(6L);
        trigger.queryCompleted();
        trigger.applied(8, 100);
        assertThat(due).containsExactly(6L, 8L);
    }

    @Test
    void flushesStorageThatIsBehindForAMinute() {
        tickFor(120, 5);
        assertThat(machine.flushes).as("storage is current").isZero();
        tickFor(30, 6);
        assertThat(machine.flushes).as("storage may commit by itself").isZero();
        tickFor(30, 6);
        assertThat(machine.durable).isEqualTo(6);
        tickFor(300, 7);
        assertThat(machine.flushes)
                .as("one more for an entry that leaves the store unchanged")
                .isEqualTo(2);
        assertThat(due).as("snapshots").isEmpty();
    }

    private void tickFor(int seconds, long appliedIndex) {
        for (int i = 0; i < seconds; i++) {
            trigger.tick(Duration.ofSeconds(1), appliedIndex);
        }
    }

    /**
     * Runs its task on the thread that wakes it.
     *
     * @param name not used
     * @param work the task
     */
    private record Immediate(String name, Runnable work) implements Workers.Worker {
        @Override
        public void start() {
            // there is no thread
        }

        @Override
        public void wake() {
            work.run();
        }

        @Override
        public boolean isCurrent() {
            return true;
        }

        @Override
        public void stop() {
            // there is no thread
        }
    }

    /** State machine whose applied entries all become durable when it is flushed. */
    private final class Machine implements StateMachine {
        private boolean requested;
        private long durable = 5;
        private int flushes;

        @Override
        public boolean takeSnapshotRequest() {
            boolean taken = requested;
            requested = false;
            return taken;
        }

        @Override
        public void flush() {
            flushes++;
            durable = due.isEmpty() ? 6 : 8;
        }

        @Override
        public long durableIndex() {
            return durable;
        }

        @Override
        public long appliedIndex() {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<Long> apply(List<Entry> entries) {
            throw new UnsupportedOperationException();
        }

        @Override
        public ConfState confState() {
            throw new UnsupportedOperationException();
        }

        @Override
        public StateSnapshot takeSnapshot() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void receiveSnapshot(Snapshot snapshot, InputStream state) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void installSnapshot(Snapshot snapshot) {
            throw new UnsupportedOperationException();
        }
    }
}
