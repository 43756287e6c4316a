/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.rpc.Method;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One endpoint, with what the client knows about it. Thread-safe. */
final class Endpoint {
    private static final long PROBE_NANOS = 1_000_000_000;

    /** Time for which a new connection is kept, so that a cluster without a leader is not flooded with handshakes. */
    private static final long KEEP_NANOS = 500_000_000;

    /** Half of the shortest wait for a renewal, so that a member which has failed during that wait does not count. */
    private static final long SERVING_NANOS = 250_000_000;

    final String url;
    final Channel channel;

    /** Time of the last response to a call that requires a leader. */
    volatile long heardNanos;

    /** Time of the last response that the member could not give without its leader, unlike that of a watch. */
    volatile long servedNanos;

    /** Whether bytes of any response have arrived since the last probe began. */
    volatile boolean receiving;

    /** Time before which round robin prefers the other endpoints. */
    volatile long avoidedUntilNanos;

    private final Consumer<Endpoint> onClosed;
    private volatile int generation; // changed under the lock, like the next field
    private volatile boolean suspected;
    private int calls; // guarded by this, like the fields below
    private boolean retired;
    private long keptUntilNanos;
    private @Nullable Probe probe;

    Endpoint(String url, Channel channel, long nowNanos, Consumer<Endpoint> onClosed) {
        this.url = url;
        this.channel = channel;
        this.heardNanos = nowNanos;
        this.servedNanos = nowNanos - SERVING_NANOS;
        this.avoidedUntilNanos = nowNanos;
        this.keptUntilNanos = nowNanos;
        this.onClosed = onClosed;
    }

    boolean isServing(long nowNanos) {
        return nowNanos - servedNanos < SERVING_NANOS;
    }

    /** Keeps the channel open until {@link #release}. */
    synchronized void acquire() {
        calls++;
    }

    void release() {
        boolean unused;
        synchronized (this) {
            unused = --calls == 0 && retired;
        }
        if (unused) {
            channel.close();
            onClosed.accept(this);
        }
    }

    /** Closes the channel after its last call, so that no write loses its response. */
    void retire() {
        synchronized (this) {
            retired = true;
            calls++;
        }
        release();
    }

    /** Returns how often the connection was given up. A caller reads it before it starts a call. */
    int generation() {
        return generation;
    }

    /** Returns whether later calls no longer use the connection of a generation. */
    synchronized boolean isRetired(int used) {
        return retired || used != generation;
    }

    /** Notes that the member of a connection cannot serve. The address may belong to a balancer that has others. */
    synchronized void suspect(int used, long nowNanos) {
        suspected |= used == generation && nowNanos - keptUntilNanos >= 0;
    }

    /** Gives up a suspected connection, and returns whether there was one. */
    boolean disconnectIfSuspected(long nowNanos) {
        if (!suspected) {
            return false;
        }
        synchronized (this) {
            if (!suspected) {
                return true;
            }
            suspected = false;
            keptUntilNanos = nowNanos + KEEP_NANOS;
        }
        channel.disconnect();
        synchronized (this) {
            generation++; // last, so that no call on the old connection counts as new
            probe = null;
        }
        return true;
    }

    /**
     * Sends a call that a member answers at once, unless it is frozen. Returns its failure. A timeout is none if bytes
     * have arrived meanwhile, because the answer waits behind them.
     */
    CompletableFuture<@Nullable EtcdException> probe(Method<?, ?> method, Map<String, String> metadata) {
        Probe started;
        synchronized (this) {
            if (probe != null && !probe.result.isDone()) {
                return probe.result;
            }
            started = new Probe();
            probe = started;
            receiving = false;
        }
        CallOptions options = new CallOptions(metadata, PROBE_NANOS, ResponseMemory.UNLIMITED);
        channel.start(method, options, Bytes.EMPTY, started);
        return started.result;
    }

    private final class Probe implements Channel.Listener {
        final CompletableFuture<@Nullable EtcdException> result = new CompletableFuture<>();

        @Override
        public void onResponse(Bytes response) {}

        @Override
        public void onEnd(@Nullable EtcdException failure, boolean unprocessed) {
            boolean queued = receiving && failure != null && failure.code() == StatusCode.DEADLINE_EXCEEDED;
            result.complete(queued ? null : failure);
        }
    }
}
