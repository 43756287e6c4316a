/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.HoldCalls;
import dev.quorate.api.rpc.KvMethods;
import dev.quorate.api.rpc.LeaseMethods;
import dev.quorate.api.rpc.Method;
import dev.quorate.api.seed.Tally;
import dev.quorate.client.channel.CallOptions;
import dev.quorate.client.channel.Channel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Channel from a client to a simulated member. As with TCP, a connection keeps the order of its messages, and delays
 * them or breaks. Requests may still arrive after the client has seen the break.
 */
final class SimulatedChannel implements Channel {
    private static final long MILLI = 1_000_000;
    private static final int LATENCY_MILLIS_MAX = 4;

    private static final int LATE_MILLIS_MAX = 3000;

    private record Packet(long dueNanos, Runnable arrival) {}

    private final ServerWorld world;
    private final ClientProcess client;
    private final ServerMember member;
    private final Tally<RecipeEvent> tally;
    private final List<Connection> connections = new ArrayList<>(); // also broken ones with requests in flight
    private @Nullable Connection current;
    private long requestsHeldUntilNanos;
    private long responsesHeldUntilNanos;
    private int lateWritesLeft;
    private int lostResponsesLeft;
    private boolean faultsCombinedCalls = true;
    private boolean closed;

    SimulatedChannel(ServerWorld world, ClientProcess client, ServerMember member, Tally<RecipeEvent> tally) {
        this.tally = tally;
        this.world = world;
        this.client = client;
        this.member = member;
    }

    ServerMember member() {
        return member;
    }

    /** Turns off the random faults of the calls that combine a release or several grants. */
    void serveCombinedCallsReliably() {
        faultsCombinedCalls = false;
    }

    /** Holds back the messages of each direction for a time. Zero ends that. */
    void stall(int requestsMillis, int responsesMillis) {
        requestsHeldUntilNanos = world.nanos() + requestsMillis * MILLI;
        responsesHeldUntilNanos = world.nanos() + responsesMillis * MILLI;
    }

    /** Lets some transactions time out at once, and executes them seconds later, as a member may. Zero ends that. */
    void delayWrites(int count) {
        lateWritesLeft = count;
    }

    /** Lets some transactions time out after the member has executed them. Zero ends that. */
    void loseResponses(int count) {
        lostResponsesLeft = count;
    }

    /** Breaks the connection and loses some of its last requests. Returns whether it had calls. */
    boolean reset() {
        Connection broken = current;
        if (broken == null || broken.abandoned) {
            return false;
        }
        for (int lost = world.dice(broken.requests.size() + 1); lost > 0; lost--) {
            broken.requests.removeLast();
        }
        broken.responses.clear();
        broken.abandon();
        broken.toClient(() -> broken.end(new EtcdException(StatusCode.UNAVAILABLE, "connection reset")));
        return !broken.calls.isEmpty();
    }

    /** Delivers the messages that are due. Returns whether there were any. */
    boolean deliver() {
        boolean busy = false;
        for (int i = 0; i < connections.size(); i++) {
            busy |= connections.get(i).deliver();
        }
        connections.removeIf(Connection::isOver);
        return busy;
    }

    /** Returns whether neither side has a connection any more. */
    boolean isIdle() {
        return connections.isEmpty();
    }

    /** Returns whether the member serves a watch stream of this channel. */
    boolean isWatching() {
        return connections.stream().flatMap(each -> each.served.stream()).anyMatch(ServedCall::isWatch);
    }

    @Override
    public boolean isConnected() {
        return current != null && current.established.isDone();
    }

    @Override
    public CompletableFuture<Void> connect() {
        return closed
                ? CompletableFuture.failedFuture(EtcdError.CONTEXT_CANCELED.exception())
                : connection().established.copy();
    }

    private Connection connection() {
        if (current == null) {
            current = new Connection(member.life());
            connections.add(current);
        }
        return current;
    }

    @Override
    public Call start(Method<?, ?> method, CallOptions options, Bytes request, Listener listener) {
        Connection connection = closed ? new Connection(null) : connection();
        ClientCall call = new ClientCall(connection, method, options, listener);
        if (closed) {
            call.end(EtcdError.CONTEXT_CANCELED.exception(), true);
        }
        call.send(request);
        return call;
    }

    /** Keeps the connection, because a new one would lead to the same member. */
    @Override
    public void disconnect() {}

    @Override
    public void close() {
        closed = true;
        if (current != null) {
            current.end(EtcdError.CONTEXT_CANCELED.exception());
        }
    }

    /** Connection to one process of the member. */
    private final class Connection {
        final @Nullable ServerProcess server;
        final CompletableFuture<Void> established = new CompletableFuture<>();
        final ArrayDeque<Packet> requests = new ArrayDeque<>();
        final Queue<Packet> responses = new ArrayDeque<>();
        final Queue<Packet> late = new ArrayDeque<>();
        final List<ClientCall> calls = new ArrayList<>();
        final List<ServedCall> served = new ArrayList<>();
        final boolean earlierRelease = world.dice(10) == 0; // so a reconnect may be an upgrade or a downgrade
        boolean abandoned; // no further message is sent
        boolean ended; // the client knows that

        Connection(@Nullable ServerProcess server) {
            this.server = server;
            toServer(() -> toClient(() -> established.complete(null)));
        }

        /** Draws no random number, because a client that closes cancels its calls in any order. */
        void toServer(Runnable arrival) {
            if (!abandoned) {
                requests.add(new Packet(world.nanos() + MILLI, arrival));
            }
        }

        void toClient(Runnable arrival) {
            responses.add(new Packet(world.nanos() + world.dice(LATENCY_MILLIS_MAX) * MILLI, arrival));
        }

        void abandon() {
            toServer(() -> List.copyOf(served).forEach(ServedCall::cancel));
            abandoned = true;
        }

        void end(EtcdException cause) {
            if (ended) {
                return;
            }
            ended = true;
            current = null;
            abandon();
            responses.clear();
            List.copyOf(calls).forEach(call -> call.end(cause, !established.isDone()));
            established.completeExceptionally(cause);
        }

        boolean deliver() {
            if (server == null || server.isDead()) {
                requests.clear();
                late.clear();
                served.clear();
                if (!ended && responses.isEmpty()) {
                    toClient(() -> end(new EtcdException(StatusCode.UNAVAILABLE, "connection refused")));
                }
            }
            if (client.isDead()) {
                abandon();
                ended = true;
            }
            boolean busy = false;
            if (server != null && server.isUp()) {
                busy = world.nanos() >= requestsHeldUntilNanos && arrive(requests, server::isUp);
                busy |= arrive(late, server::isUp);
                for (int i = 0; i < served.size() && server.isUp(); i++) {
                    busy |= served.get(i).proceed();
                }
                served.removeIf(ServedCall::isEnded);
            }
            return (!ended && world.nanos() >= responsesHeldUntilNanos && arrive(responses, client::isRunning)) || busy;
        }

        /** A member may crash while it serves a request. */
        private boolean arrive(Queue<Packet> packets, BooleanSupplier receives) {
            boolean any = false;
            while (receives.getAsBoolean()
                    && !packets.isEmpty()
                    && packets.element().dueNanos() <= world.nanos()) {
                packets.remove().arrival().run();
                any = true;
            }
            return any;
        }

        boolean isOver() {
            return ended && requests.isEmpty() && late.isEmpty() && served.isEmpty();
        }
    }

    /** The client's side of a call. As a listener, it carries what the member sends. */
    private final class ClientCall implements Call, Listener {
        private final Connection connection;
        private final Method<?, ?> method;
        private final CallOptions options;
        private final Listener listener;
        private final Queue<Bytes> unsent = new ArrayDeque<>(); // while the connection is being established
        private final Queue<Runnable> unread = new ArrayDeque<>();
        private final @Nullable Future<?> deadline;
        private @Nullable ServedCall served;
        private int allowed = 1;
        private boolean losesResponse;
        private int unreadResponses;
        private boolean ended;

        ClientCall(Connection connection, Method<?, ?> method, CallOptions options, Listener listener) {
            this.connection = connection;
            this.method = method;
            this.options = options;
            this.listener = listener;
            connection.calls.add(this);
            deadline = options.timeoutNanos() == 0
                    ? null
                    : client.schedule(
                            () -> abort(new EtcdException(StatusCode.DEADLINE_EXCEEDED, "deadline exceeded")),
                            options.timeoutNanos());
        }

        @Override
        public void send(Bytes request) {
            unsent.add(request);
            var _ = connection.established.thenRun(this::transmit);
        }

        private void transmit() {
            while (!ended && !unsent.isEmpty()) {
                Bytes request = unsent.remove();
                connection.toServer(() -> serve(request));
            }
        }

        /** Draws the fate of a combined call. Returns whether the member serves it now. */
        private boolean admitsCombined(Bytes request) {
            int fate = world.dice(40);
            if (connection.earlierRelease) {
                tally.count(RecipeEvent.COMBINED_CALL_MISSING);
                onEnd(new EtcdException(StatusCode.UNIMPLEMENTED, "unknown service quoratepb.Holds"), false);
            } else if (fate == 0) {
                tally.count(RecipeEvent.COMBINED_CALL_REFUSED);
                onEnd(EtcdError.PERMISSION_DENIED.exception(), false);
            } else if (fate < 4 && method.equals(LeaseMethods.RELEASE)) {
                tally.count(RecipeEvent.COMBINED_CALL_LATE);
                ServerProcess server = Objects.requireNonNull(connection.server);
                connection.late.add(new Packet(world.nanos() + world.dice(400) * MILLI, () -> {
                    var _ = HoldCalls.servedBy(server.services())
                            .release(LeaseMethods.RELEASE.request().decode(request));
                }));
            } else {
                tally.count(
                        method.equals(LeaseMethods.RELEASE)
                                ? RecipeEvent.COMBINED_RELEASE
                                : RecipeEvent.COMBINED_GRANTS);
                losesResponse = fate < 6;
                return true;
            }
            return false;
        }

        private void serve(Bytes request) {
            if (faultsCombinedCalls
                    && (method.equals(LeaseMethods.RELEASE) || method.equals(LeaseMethods.GRANTS))
                    && !admitsCombined(request)) {
                return;
            }
            if (lateWritesLeft > 0 && method.equals(KvMethods.TXN)) {
                lateWritesLeft--;
                ServerProcess server = Objects.requireNonNull(connection.server);
                connection.late.add(new Packet(world.nanos() + world.dice(LATE_MILLIS_MAX) * MILLI, () -> {
                    var _ = server.services().kv().txn(KvMethods.TXN.request().decode(request));
                }));
                onEnd(EtcdError.TIMEOUT.exception(), false);
                return;
            }
            if (served == null) {
                boolean needsLeader = options.metadata().containsKey("hasleader");
                served = new ServedCall(Objects.requireNonNull(connection.server), method, needsLeader, this);
                connection.served.add(served);
            }
            served.receive(request);
        }

        @Override
        public void next() {
            allowed++;
            if (!unread.isEmpty()) {
                client.after(0, this::read);
            }
        }

        @Override
        public void cancel() {
            abort(EtcdError.CONTEXT_CANCELED.exception());
        }

        private void abort(EtcdException cause) {
            if (!ended) {
                connection.toServer(() -> {
                    if (served != null) {
                        served.cancel();
                    }
                });
                end(cause, false);
            }
        }

        void end(@Nullable EtcdException failure, boolean unprocessed) {
            if (!ended) {
                ended = true;
                connection.calls.remove(this);
                if (deadline != null) {
                    deadline.cancel(false);
                }
                listener.onEnd(failure, unprocessed);
            }
        }

        @Override
        public void onResponse(Bytes response) {
            if (losesResponse) {
                tally.count(RecipeEvent.COMBINED_RESPONSE_LOST);
                onEnd(EtcdError.TIMEOUT.exception(), false);
                return;
            }
            if (lostResponsesLeft > 0 && method.equals(KvMethods.TXN)) {
                lostResponsesLeft--;
                onEnd(EtcdError.TIMEOUT.exception(), false);
                return;
            }
            carry(() -> {
                unreadResponses++;
                unread.add(() -> {
                    unreadResponses--;
                    allowed--;
                    listener.onResponse(response);
                });
            });
        }

        @Override
        public void onEnd(@Nullable EtcdException failure, boolean unprocessed) {
            carry(() -> unread.add(() -> end(failure, unprocessed)));
        }

        private void carry(Runnable arrival) {
            if (!connection.abandoned) {
                connection.toClient(() -> {
                    arrival.run();
                    read();
                });
            }
        }

        /** Passes on the allowed responses, and after the last one the end. */
        private void read() {
            while (!ended && !unread.isEmpty() && (allowed > 0 || unreadResponses == 0)) {
                unread.remove().run();
            }
        }
    }
}
