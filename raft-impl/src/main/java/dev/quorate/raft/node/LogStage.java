/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.node;

import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.EntryType;
import dev.quorate.raft.spi.HardState;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.RaftLog;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log thread. Each durable write contains everything that was queued during the previous one, without waiting for
 * more.
 *
 * <p>A new commit index alone does not cause a write; it is written with the next entries. One that commits a
 * configuration change does, or an idle cluster would restart with its former quorum. After a failed write nothing is
 * written any more.
 */
final class LogStage {
    /** Result of one durable write: the entries or the snapshot, and the messages that waited for it. */
    record DurableWrite(@Nullable Snapshot snapshot, List<Entry> entries, List<Message> responses) {}

    /** Called on the log thread. */
    interface Listener {
        void durable(DurableWrite write);

        /** Called with messages for other members that waited for a write. */
        void send(List<Message> messages);

        void failed(Throwable cause);

        /** Called after each write, once its results were delivered. */
        void writeCompleted();
    }

    private final RaftLog log;
    private final long memberId;
    private final Listener listener;
    private final Workers.Worker worker;
    private List<Entry> entries = new ArrayList<>();
    private List<Message> responses = new ArrayList<>();
    private HardState state;
    private boolean mustSync;
    private long changeIndex = Long.MAX_VALUE; // of the last configuration change, until it is committed
    private boolean urgent; // the queued work must be written without waiting for more
    private @Nullable SnapshotMark pendingSnapshot;
    private @Nullable Snapshot received;
    private volatile boolean failed;
    private volatile long keptIndex = Long.MAX_VALUE; // followers need the entries from this one on
    private volatile long snapshotIndex; // the last local snapshot
    private long releasedIndex;
    private long installedIndex; // the last received snapshot; local snapshots up to this index are obsolete

    /**
     * Creates the stage.
     *
     * @param config provides the member id
     * @param state the hard state at the start
     * @param snapshotIndex the last snapshot in the log
     * @param workers creates the thread
     * @param listener called on the log thread
     */
    LogStage(RaftLog log, RaftConfig config, HardState state, long snapshotIndex, Workers workers, Listener listener) {
        this.snapshotIndex = snapshotIndex;
        this.log = log;
        this.memberId = config.memberId();
        this.state = state;
        this.listener = listener;
        worker = workers.make("quorate-raft-log", this::work);
    }

    void start() {
        worker.start();
    }

    void stop() {
        worker.stop();
    }

    boolean isCurrent() {
        return worker.isCurrent();
    }

    /**
     * Queues a message of the core to the log.
     *
     * @param work entries, hard state and responses
     * @param sync whether the write must be durable before the responses are delivered. If not, only earlier writes
     *     must be
     */
    void append(Message work, boolean sync) {
        boolean wakeNow;
        synchronized (this) {
            try {
                if (work.snapshot() != null) {
                    received = work.snapshot();
                    entries.clear(); // the snapshot replaces them
                }
                add(work.entries());
                responses.addAll(work.responses());
                if (work.term() != 0) {
                    state = new HardState(work.term(), work.vote(), work.commit());
                }
                boolean durable = commitsChange(work.entries()) || sync;
                wakeNow = durable || hasUrgentResponse(work.responses());
                mustSync |= durable;
                urgent |= wakeNow;
            } catch (RuntimeException | Error e) { // the queue may hold responses without the state that they promise
                failed = true;
                throw e;
            }
        }
        if (wakeNow) {
            worker.wake();
        }
    }

    private boolean commitsChange(List<Entry> appended) {
        for (Entry entry : appended) {
            changeIndex = entry.type() == EntryType.NORMAL ? changeIndex : entry.index();
        }
        boolean commits = state.commit() >= changeIndex;
        changeIndex = commits ? Long.MAX_VALUE : changeIndex;
        return commits;
    }

    /**
     * Returns whether responses need a write soon. An acknowledgement of entries alone does not: these entries are
     * acknowledged with their own write too.
     */
    private static boolean hasUrgentResponse(List<Message> batchResponses) {
        for (Message answer : batchResponses) {
            if (answer.type() != MessageType.STORAGE_APPEND_RESPONSE || answer.snapshot() != null) {
                return true;
            }
        }
        return false;
    }

    /** Queues entries, which replace queued ones from the first new index on. */
    private void add(List<Entry> more) {
        if (!entries.isEmpty() && !more.isEmpty()) {
            long kept = Math.max(0, more.get(0).index() - entries.get(0).index());
            if (kept < entries.size()) {
                entries.subList((int) kept, entries.size()).clear();
            }
        }
        entries.addAll(more);
    }

    void snapshot(SnapshotMark ownSnapshot) {
        synchronized (this) {
            pendingSnapshot = ownSnapshot;
        }
        worker.wake();
    }

    /** Keeps entries on disk although a snapshot covers them; {@link Long#MAX_VALUE} for none. */
    void keepFrom(long index) {
        boolean releases = index > keptIndex && keptIndex <= snapshotIndex;
        keptIndex = index;
        if (releases) {
            worker.wake();
        }
    }

    synchronized boolean isIdle() {
        return !urgent;
    }

    private void work() {
        try {
            writeQueued();
        } catch (RuntimeException | Error e) { // a later write would leave a gap in the log
            failed = true;
            listener.failed(e);
        }
    }

    private void writeQueued() {
        List<Entry> batch;
        List<Message> batchResponses;
        HardState hardState;
        boolean sync;
        SnapshotMark ownSnapshot;
        Snapshot receivedSnapshot;
        synchronized (this) {
            batch = entries;
            batchResponses = responses;
            hardState = state;
            sync = mustSync;
            ownSnapshot = pendingSnapshot;
            receivedSnapshot = received;
            entries = new ArrayList<>();
            responses = new ArrayList<>();
            mustSync = false;
            urgent = false;
            pendingSnapshot = null;
            received = null;
        }
        if (failed) {
            return;
        }
        write(receivedSnapshot, sync ? batch : null, hardState, ownSnapshot);
        deliver(receivedSnapshot, batch, batchResponses);
        listener.writeCompleted();
    }

    private void write(
            @Nullable Snapshot receivedSnapshot,
            @Nullable List<Entry> batch,
            HardState hardState,
            @Nullable SnapshotMark ownSnapshot) {
        if (receivedSnapshot != null) {
            log.install(receivedSnapshot);
            installedIndex = receivedSnapshot.index();
        }
        if (batch != null) {
            log.append(batch, hardState);
        }
        if (ownSnapshot != null && ownSnapshot.index() > installedIndex) {
            log.snapshot(ownSnapshot);
            snapshotIndex = ownSnapshot.index();
        }
        long unneeded = Math.min(snapshotIndex, keptIndex - 1);
        if (unneeded > releasedIndex || (ownSnapshot != null && ownSnapshot.index() == snapshotIndex)) {
            releasedIndex = unneeded;
            log.release(unneeded);
        }
    }

    /**
     * Delivers the responses after a write. Those for other members are sent from this thread, without a detour through
     * the mailbox.
     */
    private void deliver(@Nullable Snapshot receivedSnapshot, List<Entry> batch, List<Message> batchResponses) {
        List<Message> own = new ArrayList<>();
        List<Message> others = new ArrayList<>();
        for (int i = 0; i < batchResponses.size(); i++) {
            Message response = batchResponses.get(i);
            (response.to() == memberId ? own : others).add(response);
        }
        if (!others.isEmpty()) {
            listener.send(MessageCoalescer.coalesce(others));
        }
        if (!own.isEmpty() || !batch.isEmpty() || receivedSnapshot != null) {
            listener.durable(new DurableWrite(receivedSnapshot, batch, own));
        }
    }
}
