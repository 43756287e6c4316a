/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerTransport;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Records messages, snapshots and notifications. Can simulate a stalled or failing receiver. Thread-safe. */
public final class Recorder implements PeerTransport.Receiver {
    private final List<Message> messages = new ArrayList<>();
    private final List<Message> snapshots = new ArrayList<>();
    private final List<Bytes> states = new ArrayList<>();
    private final List<Long> unreachable = new ArrayList<>();
    private final List<Long> refused = new ArrayList<>();
    private final List<Boolean> sent = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();
    private @Nullable RuntimeException failure;
    private int startedSnapshots;
    private int failedSnapshots;
    private int removed;
    private volatile boolean stalled;
    private volatile boolean rejectSnapshots;

    /** Creates a receiver that accepts all messages and snapshots. */
    public Recorder() {}

    @Override
    public void receive(Message message) {
        while (stalled && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(1_000_000);
        }
        synchronized (this) {
            messages.add(message);
            if (failure != null) {
                throw failure;
            }
        }
    }

    @Override
    public void receiveSnapshot(Message message, InputStream content) throws IOException {
        if (rejectSnapshots) {
            throw new IOException("the disk is full");
        }
        synchronized (this) {
            startedSnapshots++;
        }
        byte[] bytes;
        try {
            bytes = content.readAllBytes();
        } catch (IOException e) {
            synchronized (this) {
                failedSnapshots++;
            }
            throw e;
        }
        synchronized (this) {
            snapshots.add(message);
            states.add(Bytes.wrap(bytes));
        }
    }

    @Override
    public synchronized void unreachable(long memberId) {
        unreachable.add(memberId);
    }

    @Override
    public synchronized void refused(long memberId) {
        refused.add(memberId);
    }

    @Override
    public synchronized void snapshotSent(long memberId, boolean arrived) {
        sent.add(arrived);
    }

    @Override
    public synchronized void removed() {
        removed++;
    }

    @Override
    public synchronized void failed(Throwable cause) {
        failures.add(cause);
    }

    /** Makes {@link #receive} throw an exception. */
    synchronized void failWith(RuntimeException exception) {
        failure = exception;
    }

    /** Makes {@link #receive} block until {@link #resume} is called. */
    public void stall() {
        stalled = true;
    }

    /** Ends {@link #stall}. */
    public void resume() {
        stalled = false;
    }

    /** Makes {@link #receiveSnapshot} fail. */
    public void rejectSnapshots() {
        rejectSnapshots = true;
    }

    synchronized List<Message> messages() {
        return List.copyOf(messages);
    }

    synchronized List<Message> messages(Predicate<Message> filter) {
        return messages.stream().filter(filter).toList();
    }

    synchronized List<Message> snapshots() {
        return List.copyOf(snapshots);
    }

    synchronized List<Bytes> states() {
        return List.copyOf(states);
    }

    synchronized List<Long> unreachable() {
        return List.copyOf(unreachable);
    }

    synchronized List<Long> refused() {
        return List.copyOf(refused);
    }

    synchronized List<Boolean> sent() {
        return List.copyOf(sent);
    }

    synchronized List<Throwable> failures() {
        return List.copyOf(failures);
    }

    synchronized int startedSnapshots() {
        return startedSnapshots;
    }

    synchronized int failedSnapshots() {
        return failedSnapshots;
    }

    synchronized int removedCount() {
        return removed;
    }
}
