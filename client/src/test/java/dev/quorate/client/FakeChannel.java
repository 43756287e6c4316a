/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.rpc.Method;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Channel to a member of a {@link FakeCluster}. */
final class FakeChannel implements Channel {
    enum State {
        UP,
        DOWN,
        FROZEN,
        LEADERLESS,
        LEARNER
    }

    final String url;
    final List<FakeCall> calls = new ArrayList<>(); // all that were ever started
    final Queue<Consumer<FakeCall>> script = new ArrayDeque<>(); // each element takes one call instead of the cluster
    State state = State.UP;
    int millisOneWay = 1;
    int connects;
    boolean closed;
    Channel renewals = this;

    private final FakeCluster cluster;
    private final VirtualTime time;
    private final List<Runnable> afterThaw = new ArrayList<>();
    private @Nullable CompletableFuture<Void> connecting;
    private boolean connected;

    FakeChannel(String url, FakeCluster cluster) {
        this.url = url;
        this.cluster = cluster;
        this.time = cluster.time;
    }

    void set(State next) {
        state = next;
        connected &= next != State.DOWN;
        for (FakeCall call : open()) {
            if (next == State.DOWN) {
                call.end(unavailable("connection reset"), false);
            } else if (next == State.LEADERLESS && call.needsLeader() && call.method.kind() != Method.Kind.UNARY) {
                call.end(EtcdError.NO_LEADER.exception(), false);
            }
        }
        List<Runnable> delayed = List.copyOf(afterThaw);
        afterThaw.clear();
        delayed.forEach(this::later);
    }

    void restart() {
        set(State.DOWN);
        set(State.UP);
    }

    static EtcdException unavailable(String text) {
        return new EtcdException(StatusCode.UNAVAILABLE, text);
    }

    List<FakeCall> open() {
        return calls.stream().filter(call -> !call.ended).toList();
    }

    FakeCall last() {
        return calls.getLast();
    }

    private void later(Runnable work) {
        time.after(millisOneWay, () -> {
            if (state == State.FROZEN) {
                afterThaw.add(work);
            } else {
                work.run();
            }
        });
    }

    @Override
    public boolean isConnected() {
        return connected;
    }

    @Override
    public CompletableFuture<Void> connect() {
        if (connected) {
            return CompletableFuture.completedFuture(null);
        } else if (connecting != null && !connecting.isDone()) {
            return connecting;
        }
        CompletableFuture<Void> attempt = new CompletableFuture<>();
        connecting = attempt;
        connects++;
        later(() -> {
            connected = state != State.DOWN && !closed;
            if (connected) {
                attempt.complete(null);
            } else {
                attempt.completeExceptionally(unavailable("Connection refused"));
            }
        });
        return attempt;
    }

    @Override
    public Call start(Method<?, ?> method, CallOptions options, Bytes request, Listener listener) {
        FakeCall call = new FakeCall(method, options, listener);
        calls.add(call);
        if (closed || state == State.DOWN) {
            call.end(unavailable("Connection refused"), true);
            return call;
        }
        if (options.timeoutNanos() > 0) {
            call.timer = time.schedule(
                    () -> call.end(new EtcdException(StatusCode.DEADLINE_EXCEEDED, "too late"), false),
                    options.timeoutNanos());
        }
        Consumer<FakeCall> step = script.poll();
        call.scripted = step != null;
        call.send(request);
        if (step != null) {
            step.accept(call);
        }
        return call;
    }

    @Override
    public Channel renewals() {
        return renewals;
    }

    @Override
    public void disconnect() {
        connected = false;
        if (!renewals.equals(this)) {
            renewals.disconnect();
        }
    }

    @Override
    public void close() {
        closed = true;
        connected = false;
        open().forEach(FakeCall::cancel);
    }

    final class FakeCall implements Call {
        final Method<?, ?> method;
        final CallOptions options;
        final List<Bytes> requests = new ArrayList<>();
        final Queue<Bytes> unread = new ArrayDeque<>();
        boolean ended;

        private final Listener listener;
        private @Nullable Future<?> timer;
        private boolean scripted;
        private boolean finished;
        private int allowed = 1;

        FakeCall(Method<?, ?> method, CallOptions options, Listener listener) {
            this.method = method;
            this.options = options;
            this.listener = listener;
        }

        boolean needsLeader() {
            return options.metadata().containsKey("hasleader");
        }

        String token() {
            return options.metadata().getOrDefault("token", "");
        }

        <A> void respond(Method<?, A> of, A response) {
            unread.add(of.response().encode(response));
            later(this::deliver);
        }

        void finish() {
            finished = true;
            later(this::deliver);
        }

        private void deliver() {
            while (!ended && allowed > 0 && !unread.isEmpty()) {
                allowed--;
                listener.onResponse(unread.remove());
            }
            if (finished && unread.isEmpty()) {
                end(null, false);
            }
        }

        void end(@Nullable EtcdException failure, boolean unprocessed) {
            if (!ended) {
                ended = true;
                if (timer != null) {
                    timer.cancel(false);
                }
                listener.onEnd(failure, unprocessed);
            }
        }

        /** As on a network, a request may be served although its call has been canceled. */
        @Override
        public void send(Bytes request) {
            if (!ended) {
                requests.add(request);
                later(() -> {
                    if (!scripted && state != State.DOWN) {
                        cluster.serve(state, this, request);
                    }
                });
            }
        }

        @Override
        public void next() {
            allowed++;
            later(this::deliver);
        }

        @Override
        public void cancel() {
            end(EtcdError.CONTEXT_CANCELED.exception(), false);
        }
    }
}
