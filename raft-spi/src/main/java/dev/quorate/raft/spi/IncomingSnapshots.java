/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apiguardian.api.API;

/**
 * The snapshots that a peer transport is receiving, at most one from each sender.
 *
 * <p>A sender that has lost power or network does not close its connection. Its transfer is aborted when the same
 * member starts another one, or when no data has arrived for {@link #silenceNanos}. The time that the receiver needs to
 * process received data does not count.
 *
 * <p>Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class IncomingSnapshots {
    private static final long SILENCE_NANOS_MIN = TimeUnit.SECONDS.toNanos(60);

    private static final int COUNT_MAX = 4;

    /** A transfer. Methods are called on any thread and must not block. */
    public interface Transfer {
        /** Returns the amount of received data. */
        long receivedBytes();

        /**
         * Returns whether the receiver waits for data from the sender.
         *
         * @return false if there is unread data, or if all data was received
         */
        boolean isAwaitingData();

        /**
         * Fails the transfer. Does nothing if it has ended.
         *
         * @param reason text for the log and the sender
         */
        void abort(String reason);
    }

    /** A transfer, and the start of the current silence. */
    private static final class Progress {
        private final Transfer transfer;
        private long receivedBytes;
        private long silentSinceNanos;

        Progress(Transfer transfer, long nowNanos) {
            this.transfer = transfer;
            this.silentSinceNanos = nowNanos;
        }

        long silentNanos(long nowNanos) {
            long received = transfer.receivedBytes();
            if (received != receivedBytes || !transfer.isAwaitingData()) {
                receivedBytes = received;
                silentSinceNanos = nowNanos;
            }
            return nowNanos - silentSinceNanos;
        }
    }

    private final LongSupplier clockNanos;
    private final long silenceNanos;
    private final Map<Long, Progress> bySender = new HashMap<>();

    /**
     * Creates an empty registry.
     *
     * @param clockNanos monotonic clock
     */
    public IncomingSnapshots(LongSupplier clockNanos, PeerSockets sockets) {
        this.clockNanos = clockNanos;
        silenceNanos = silenceNanos(sockets);
    }

    /** Returns the time limit for the next data. Senders use the same limit for writes. */
    public static long silenceNanos(PeerSockets sockets) {
        return sockets.atLeast(SILENCE_NANOS_MIN);
    }

    /**
     * Registers a transfer and aborts the previous one of the same sender.
     *
     * @param senderId member id of the sender
     * @return false if there are too many transfers and this one was not registered
     */
    public synchronized boolean begin(long senderId, Transfer transfer) {
        Progress previous = bySender.get(senderId);
        if (previous == null && bySender.size() >= COUNT_MAX) {
            return false;
        }
        bySender.put(senderId, new Progress(transfer, clockNanos.getAsLong()));
        if (previous != null) {
            previous.transfer.abort("replaced by another transfer of the same member");
        }
        return true;
    }

    /**
     * Removes a transfer that has ended.
     *
     * @param transfer the transfer; ignored if it is no longer registered
     */
    public synchronized void end(Transfer transfer) {
        bySender.values().removeIf(one -> one.transfer.equals(transfer));
    }

    /** Aborts silent transfers. Must be called about once per second. */
    public synchronized void abortSilent() {
        long nowNanos = clockNanos.getAsLong();
        bySender.values().removeIf(one -> {
            boolean silent = one.silentNanos(nowNanos) >= silenceNanos;
            if (silent) {
                one.transfer.abort("no data for " + TimeUnit.NANOSECONDS.toSeconds(silenceNanos) + " s");
            }
            return silent;
        });
    }

    /**
     * Aborts all transfers.
     *
     * @param reason text for the log and the senders
     */
    public synchronized void abortAll(String reason) {
        List<Progress> all = List.copyOf(bySender.values());
        bySender.clear();
        all.forEach(one -> one.transfer.abort(reason));
    }
}
