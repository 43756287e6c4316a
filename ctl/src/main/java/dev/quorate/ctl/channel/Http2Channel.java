/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.channel;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.rpc.Method;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The connections and calls of one endpoint. A thread checks their time limits and runs their listeners.
 *
 * <p>The monitor of the channel guards the state of the channel, of its connections and of its calls. No thread holds
 * it during input, output or a listener.
 */
final class Http2Channel implements Channel, Runnable {
    /** A client has the odd stream ids below 2^31. */
    static final int CALLS_PER_CONNECTION = 1 << 30;

    final ChannelFactory settings;
    final Endpoint endpoint;
    final @Nullable ClientTls tls;
    final int callsPerConnection;

    /** Calls whose listeners have not learned their end yet. */
    final Set<Http2Call> calls = new LinkedHashSet<>();
    /** Only the last one may accept calls; older connections only finish calls. */
    final List<Http2Connection> connections = new ArrayList<>();

    private final long originNanos;
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private long nextCheck = Long.MAX_VALUE;
    private boolean running;
    private boolean closed;

    Http2Channel(ChannelFactory settings, Endpoint endpoint, @Nullable ClientTls tls, int callsPerConnection) {
        this.settings = settings;
        this.endpoint = endpoint;
        this.tls = tls;
        this.callsPerConnection = callsPerConnection;
        this.originNanos = settings.clock().monotonicNanos();
    }

    @Override
    public synchronized boolean isConnected() {
        Http2Connection current = current();
        return current != null && current.isEstablished();
    }

    @Override
    public synchronized CompletableFuture<Void> connect() {
        return closed
                ? CompletableFuture.failedFuture(closing())
                : connection().ready.copy();
    }

    @Override
    public Call start(Method<?, ?> method, CallOptions options, Bytes request, Listener listener) {
        Http2Call call = new Http2Call(this, method, options, listener);
        synchronized (this) {
            if (!closed) {
                calls.add(call);
                checkAt(call.deadline);
                connection().add(call);
                call.enqueue(request);
                return call;
            }
            call.abort(closing());
        }
        call.run();
        return call;
    }

    @Override
    public synchronized void disconnect() {
        for (Http2Connection connection : connections) {
            connection.drain();
        }
        notifyAll();
    }

    @Override
    public synchronized void close() {
        for (Http2Call call : new ArrayList<>(calls)) {
            call.abort(closing());
        }
        for (Http2Connection connection : new ArrayList<>(connections)) {
            connection.fail(closing());
        }
        closed = true;
        notifyAll();
    }

    private static EtcdException closing() {
        return new EtcdException(StatusCode.CANCELED, "grpc: the client connection is closing");
    }

    private @Nullable Http2Connection current() {
        Http2Connection last = connections.isEmpty() ? null : connections.getLast();
        return last != null && last.acceptsCalls() ? last : null;
    }

    private Http2Connection connection() {
        Http2Connection connection = current();
        if (connection == null) {
            connection = new Http2Connection(this);
            connections.add(connection);
            startThread(connection::read, "http2-reader");
        }
        if (!running) {
            running = true;
            startThread(this, "http2-channel");
        }
        return connection;
    }

    static void startThread(Runnable work, String name) {
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        thread.start();
    }

    /** Returns the nanoseconds since the channel was created. All times of this package count from then. */
    long now() {
        return settings.clock().monotonicNanos() - originNanos;
    }

    static long plus(long time, long nanos) {
        return nanos > Long.MAX_VALUE - time ? Long.MAX_VALUE : time + nanos;
    }

    /** Has all time limits checked no later than at a time. */
    synchronized void checkAt(long time) {
        if (time < nextCheck) {
            nextCheck = time;
            notifyAll();
        }
    }

    /** Runs a task on the thread of the channel, outside the monitor. */
    synchronized void post(Runnable task) {
        if (!closed) {
            tasks.add(task);
            notifyAll();
        }
    }

    @Override
    public void run() {
        for (Runnable task = nextTask(); task != null; task = nextTask()) {
            try {
                task.run();
            } catch (RuntimeException e) { // a faulty listener must not stop the other calls
                Thread.currentThread().getUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), e);
            }
        }
    }

    private synchronized @Nullable Runnable nextTask() {
        while (true) {
            long now = now();
            if (now >= nextCheck) {
                nextCheck = Long.MAX_VALUE;
                for (Http2Call call : calls) {
                    call.check(now);
                }
                for (Http2Connection connection : new ArrayList<>(connections)) {
                    connection.check(now);
                }
            }
            if (closed || !tasks.isEmpty()) {
                return tasks.poll();
            }
            await((nextCheck - now) / 1_000_000 + 1);
        }
    }

    /** Waits for any change, for at most some milliseconds unless they are 0. An interrupt closes the channel. */
    @SuppressWarnings("WaitNotInLoop") // the callers have the loops
    void await(long millis) {
        try {
            wait(millis);
        } catch (InterruptedException e) {
            close();
            Thread.currentThread().interrupt();
        }
    }
}
