/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.rpc.Method;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import dev.quorate.recipe.Scheduler;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** Channel of a {@link SlowClient}. Each message waits for an event loop, and counts as traffic. */
final class SlowChannel implements Channel {
    private static final long BYTE_NANOS = 500;

    /** A further message on an open stream costs this fraction of a call. */
    private static final int MESSAGES_PER_CALL = 20;

    private final SlowClient client;
    private final SimulatedChannel wire;
    private final SlowThread loop;
    private final Scheduler deadlines;
    private final @Nullable SlowChannel renewals;

    SlowChannel(
            SlowClient client,
            SimulatedChannel wire,
            SlowThread loop,
            Scheduler deadlines,
            @Nullable SlowChannel renewals) {
        this.client = client;
        this.wire = wire;
        this.loop = loop;
        this.deadlines = deadlines;
        this.renewals = renewals;
    }

    @Override
    public Channel renewals() {
        return renewals == null ? this : renewals;
    }

    @Override
    public boolean isConnected() {
        return wire.isConnected();
    }

    @Override
    public CompletableFuture<Void> connect() {
        return wire.connect();
    }

    @Override
    public Call start(Method<?, ?> method, CallOptions options, Bytes request, Listener listener) {
        client.uses(wire.member());
        return new SlowCall(method, options, request, listener);
    }

    /** Keeps the connections, as {@link SimulatedChannel} does. */
    @Override
    public void disconnect() {}

    @Override
    public void close() {
        wire.close();
        if (renewals != null) {
            renewals.close();
        }
    }

    /** A call. Its deadline also covers its waits for the event loop, as with gRPC. */
    private final class SlowCall implements Call, Listener {
        private final Method<?, ?> method;
        private final Listener listener;
        private final @Nullable Future<?> deadline;
        private final Queue<Bytes> unread = new ArrayDeque<>();
        private Runnable last = () -> {}; // reports the end, once that has arrived
        private @Nullable Call sent;
        private int allowed = 1;
        private boolean answered;
        private boolean ended;

        SlowCall(Method<?, ?> method, CallOptions options, Bytes request, Listener listener) {
            this.method = method;
            this.listener = listener;
            CallOptions unlimited = new CallOptions(options.metadata(), 0, options.memory());
            client.traffic.countRequest(method, request);
            loop.execute(cost(true, request), () -> sent = wire.start(method, unlimited, request, this));
            deadline = options.timeoutNanos() == 0
                    ? null
                    : deadlines.schedule(() -> abort(EtcdError.CONTEXT_DEADLINE_EXCEEDED), options.timeoutNanos());
        }

        private long cost(boolean first, Bytes message) {
            return client.callNanos / (first ? 2 : MESSAGES_PER_CALL) + BYTE_NANOS * message.length();
        }

        @Override
        public void send(Bytes request) {
            if (!ended) {
                client.traffic.countRequest(method, request);
                loop.execute(cost(false, request), () -> sent().send(request));
            }
        }

        private Call sent() {
            return Objects.requireNonNull(sent);
        }

        @Override
        public void next() {
            allowed++;
            if (!unread.isEmpty()) {
                loop.receive(0, this::read);
            }
        }

        @Override
        public void cancel() {
            abort(EtcdError.CONTEXT_CANCELED);
        }

        private void abort(EtcdError cause) {
            if (!ended) {
                loop.execute(cost(false, Bytes.EMPTY), () -> sent().cancel());
                end(cause.exception(), false);
            }
        }

        @Override
        public void onResponse(Bytes response) {
            client.traffic.countResponse(response);
            loop.receive(cost(!answered, response), () -> {
                if (!ended) {
                    listener.onArriving(response.length());
                    unread.add(response);
                    read();
                }
            });
            answered = true;
            sent().next(); // as with gRPC's flow control window, responses arrive before the listener allows them
        }

        @Override
        public void onEnd(@Nullable EtcdException failure, boolean unprocessed) {
            loop.receive(0, () -> {
                last = () -> end(failure, unprocessed);
                read();
            });
        }

        /** Passes on the allowed responses, and after the last one the end. */
        private void read() {
            while (!ended && allowed > 0 && !unread.isEmpty()) {
                allowed--;
                listener.onResponse(unread.remove());
            }
            if (unread.isEmpty()) {
                last.run();
            }
        }

        private void end(@Nullable EtcdException failure, boolean unprocessed) {
            if (!ended) {
                ended = true;
                if (deadline != null) {
                    deadline.cancel(false);
                }
                listener.onEnd(failure, unprocessed);
            }
        }
    }
}
