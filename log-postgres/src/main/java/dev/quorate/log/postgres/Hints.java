/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.postgres;

import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** Sends and receives the numbers of new rows. Failures are only retried: polling is correct, and reports outages. */
final class Hints {
    /**
     * A notification wakes every instance, and costs more than an append. So the pause after it grows with the load.
     */
    private static final int PAUSE_MILLIS_MIN = 2;

    private static final int PAUSE_MILLIS_MAX = 50;
    private static final int BYTES_PER_PAUSE_MILLI = 100;
    private static final int RETRY_MILLIS = 1000;
    private static final int POOLED_RETRY_MILLIS = 300_000;

    /** The commit of a notification holds a lock of the whole server, so it must not wait for a flush. */
    private static final String NOTIFY =
            "SELECT set_config('synchronous_commit', 'off', true), set_config('lock_timeout', '1s', true), pg_notify(?, ?)";

    private final String channel;
    private final Lane sender;
    private final Lane listener;
    private final ScheduledThreadPoolExecutor timer;
    private final int waitMillis;

    /** The latest row to announce; 0 if no notification is being sent, and its pause is over. */
    private final AtomicLong latest = new AtomicLong();

    private final AtomicLong unannouncedBytes = new AtomicLong();

    private volatile @Nullable LongConsumer receiver;

    /** The session whose last wait got a notification. Otherwise LISTEN is repeated, to detect a dead connection. */
    private volatile @Nullable Session proven;

    Hints(long storeId, Lane sender, Lane listener, ScheduledThreadPoolExecutor timer, int waitMillis) {
        this.channel = "quorate_" + storeId;
        this.sender = sender;
        this.listener = listener;
        this.timer = timer;
        this.waitMillis = waitMillis;
    }

    void announce(long row, int bytes) {
        unannouncedBytes.addAndGet(bytes);
        if (latest.getAndSet(row) == 0) {
            send();
        }
    }

    private void send() {
        long row = latest.get();
        int pause = (int)
                Math.min(PAUSE_MILLIS_MAX, PAUSE_MILLIS_MIN + unannouncedBytes.getAndSet(0) / BYTES_PER_PAUSE_MILLI);
        sender.submit(session -> session.query(NOTIFY, result -> true, channel, Long.toString(row)))
                .whenComplete((sent, failure) -> after(failure == null ? pause : RETRY_MILLIS, () -> {
                    if (failure != null || !latest.compareAndSet(row, 0)) {
                        send();
                    }
                }));
    }

    synchronized void listen(LongConsumer next) {
        boolean first = receiver == null;
        receiver = next;
        if (first) {
            receive();
        }
    }

    private void receive() {
        listener.submit(this::deliver)
                .whenComplete((pause, failure) -> after(failure == null ? pause : RETRY_MILLIS, this::receive));
    }

    /** Returns the milliseconds until the next attempt. */
    private int deliver(Session session) throws SQLException {
        if (!session.isDirect()) {
            listener.reconnect();
            return POOLED_RETRY_MILLIS;
        }
        if (!session.equals(proven)) {
            session.execute("LISTEN " + channel);
        }
        proven = null;
        for (String payload : session.awaitNotifications(waitMillis)) {
            proven = session;
            if (payload.matches("\\d{1,18}")) {
                Objects.requireNonNull(receiver).accept(Long.parseLong(payload));
            }
        }
        return 0;
    }

    private void after(int millis, Runnable task) {
        timer.schedule(task, millis, TimeUnit.MILLISECONDS);
    }
}
