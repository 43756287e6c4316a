/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.grpc;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.recipe.Scheduler;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Finds out how many streams a server allows on a connection, and keeps a quarter of them free of long-lived calls:
 * watches, lease renewals and observers of elections, which hold a stream until the client ends them.
 *
 * <p>grpc-java does not tell the limit; it only holds back the calls beyond it. So the limit counts as reached when a
 * call stays unsent although the transport runs, and all calls that were sent are long-lived. Thread-safe.
 */
final class StreamLimit {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Executor later;
    private final Set<Connection> observed = ConcurrentHashMap.newKeySet();
    private volatile int limit = Integer.MAX_VALUE;

    StreamLimit(Scheduler scheduler) {
        later = task -> {
            var _ = scheduler.schedule(task, PAUSE_NANOS);
        };
    }

    /** Returns whether a connection may take a further long-lived call. */
    boolean hasRoom(Connection connection) {
        return connection.longLivedCount() < longLivedMax();
    }

    private int longLivedMax() {
        return (int) Math.max(1, limit * 3L / 4);
    }

    String describe() {
        return "the server allows only " + limit + " streams on a connection";
    }

    /** Makes sure that a call that has just started does not wait without end for a stream. */
    void observe(Connection connection, GrpcCall call) {
        if (connection.longLivedCount() == 0 || !observed.add(connection)) {
            return;
        }
        later.execute(() -> {
            if (!connection.isBlocked(call)) {
                observeNext(connection);
                return;
            }
            connection.afterQueuedWork(() -> later.execute(() -> {
                if (connection.isBlocked(call)) {
                    makeRoom(connection);
                }
                observeNext(connection);
            }));
        });
    }

    private void observeNext(Connection connection) {
        observed.remove(connection);
        connection.anyWaiting().ifPresent(call -> observe(connection, call));
    }

    /** Ends the newest long-lived calls, which the client resumes on further connections. */
    private void makeRoom(Connection connection) {
        List<GrpcCall> longLived = connection.longLived();
        long sent = longLived.stream().filter(GrpcCall::isSent).count();
        if (sent > 0) {
            limit = (int) sent;
            EtcdException full = new EtcdException(StatusCode.UNAVAILABLE, describe());
            for (int i = longLived.size() - 1; i >= Math.min(longLivedMax(), sent - 1); i--) {
                longLived.get(i).end(full);
            }
        }
    }
}
