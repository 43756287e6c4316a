/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.simulation;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.raft.simulation.Chance;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import java.io.IOException;
import java.io.InputStream;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Network that routes by URL. Like the real transports, a port accepts Raft messages only for its own member and
 * cluster, and calls from any instance. No map or set here is iterated.
 */
final class UrlNetwork {
    private final Chance chance;
    private final LongSupplier millis;
    private final Map<String, Host> addresses = new HashMap<>();
    private final Set<List<Integer>> cut = new HashSet<>();
    private final PriorityQueue<Flight> flights =
            new PriorityQueue<>(Comparator.comparingLong(Flight::dueMillis).thenComparingLong(Flight::number));
    private long sent;
    private int latePercent;
    private long healedMillis = Long.MIN_VALUE / 2;

    /** A machine with a peer URL. */
    interface Host {
        int number();

        String url();

        @Nullable
        UrlProcess process();
    }

    private record Flight(long dueMillis, long number, Runnable arrival) {}

    UrlNetwork(Chance chance, LongSupplier millis) {
        this.chance = chance;
        this.millis = millis;
    }

    /** Lets the URL of a host lead to it. */
    void route(Host host) {
        addresses.put(host.url(), host);
    }

    /** Cuts one direction of a link. */
    void cut(Host from, Host to) {
        cut.add(List.of(from.number(), to.number()));
    }

    /** Delays a share of the messages by up to two election timeouts. */
    void delay(int percent) {
        latePercent = percent;
    }

    /** Returns the last time at which a link was cut or slow. */
    long faultMillis() {
        return cut.isEmpty() && latePercent == 0 ? healedMillis : millis.getAsLong();
    }

    void heal() {
        healedMillis = faultMillis();
        cut.clear();
        latePercent = 0;
    }

    /** Runs all messages and tasks that are due, in random order. */
    void runDue(List<? extends Host> hosts) {
        for (boolean busy = true; busy; ) {
            busy = deliver();
            int first = chance.dice(hosts.size());
            for (int i = 0; i < hosts.size(); i++) {
                UrlProcess process = hosts.get((first + i) % hosts.size()).process();
                busy |= process != null && process.work();
            }
        }
    }

    /** Delivers the next message that is due, and returns whether there was one. */
    private boolean deliver() {
        if (flights.isEmpty() || flights.element().dueMillis > millis.getAsLong()) {
            return false;
        }
        flights.remove().arrival.run();
        return true;
    }

    private boolean isCut(UrlProcess from, UrlProcess to) {
        return !cut.isEmpty() && cut.contains(List.of(from.host.number(), to.host.number()));
    }

    private void carry(UrlProcess from, UrlProcess to, Runnable arrive, Runnable lost) {
        boolean late = chance.dice(100) < latePercent;
        long due = millis.getAsLong() + chance.dice(late ? 2 * AutopilotSimulation.ELECTION_MILLIS : 12);
        flights.add(new Flight(due, sent++, () -> {
            if (to.isDead() || isCut(from, to)) {
                from.execute(lost);
            } else {
                to.execute(arrive);
            }
        }));
    }

    private @Nullable Port portAt(@Nullable String url) {
        Host host = addresses.get(url);
        UrlProcess process = host == null || !host.url().equals(url) ? null : host.process();
        return process == null ? null : process.port;
    }

    /** Returns the members that the instance at a URL knows. */
    List<Member> membersAt(String url) {
        Port port = portAt(url);
        return port == null || port.process.member == null
                ? List.of()
                : port.process.member.membership().members();
    }

    /** Calls the instance at a URL. */
    CompletableFuture<Answer> ask(UrlProcess from, @Nullable String url, String name, Bytes request, long nanos) {
        Port port = portAt(url);
        if (port == null || from.isDead()) {
            return CompletableFuture.failedFuture(new PeerCallException(Reason.UNREACHABLE, "connection refused"));
        }
        CompletableFuture<Answer> result = new CompletableFuture<>();
        var timeout = from.timer.schedule(
                () -> result.completeExceptionally(new PeerCallException(Reason.UNKNOWN_OUTCOME, "timed out")),
                nanos,
                TimeUnit.NANOSECONDS);
        UrlProcess to = port.process;
        to.isCalled(name);
        Runnable serve = () -> port.answer(name, request).whenComplete((answer, failure) -> {
            Runnable seen = failure == null ? to.answers(from, name, answer) : () -> {};
            Runnable complete = () -> {
                timeout.cancel(false);
                if (failure != null) {
                    result.completeExceptionally(failure);
                } else if (!result.isDone()) {
                    seen.run();
                    result.complete(new Answer(port.clusterId, answer));
                }
            };
            carry(to, from, complete, () -> {});
        });
        Runnable arrive = () -> {
            if (to.port == port) {
                to.receivesCall(from, name, request);
            }
            serve.run();
        };
        carry(from, to, arrive, () -> {});
        return result;
    }

    /** Creates a peer port; that of an instance that waits for a cluster has the cluster id 0. */
    Port port(UrlProcess process, long memberId, long clusterId) {
        return new Port(process, memberId, clusterId);
    }

    /** Peer transport of one process. */
    final class Port implements PeerTransport, PeerCalls {
        private final UrlProcess process;
        private final long memberId;
        private final long clusterId;
        private final Map<String, Handler> handlers = new HashMap<>();
        private final Map<Long, List<String>> peers = new HashMap<>();
        private final Map<Long, String> introduced = new HashMap<>(); // the URLs of senders
        private final Set<Long> removed = new HashSet<>();
        private LongPredicate senderCheck = _ -> true;
        private @Nullable Receiver receiver;

        private Port(UrlProcess process, long memberId, long clusterId) {
            this.process = process;
            this.memberId = memberId;
            this.clusterId = clusterId;
        }

        /** Returns the first URL of a peer at which a process listens. */
        private @Nullable String urlOf(long id) {
            return peers.getOrDefault(id, List.of()).stream()
                    .filter(url -> portAt(url) != null)
                    .findFirst()
                    .orElse(null);
        }

        private CompletionStage<Bytes> answer(String name, Bytes request) {
            Handler handler = process.handles(name) ? handlers.get(name) : null;
            if (process.port != this) {
                return CompletableFuture.failedFuture(new PeerCallException(Reason.UNREACHABLE, "connection reset"));
            }
            return handler == null
                    ? CompletableFuture.failedFuture(new PeerCallException(Reason.NOT_HANDLED, name))
                    : handler.answer(request);
        }

        @Override
        public void handle(String name, Handler handler) {
            handlers.put(name, handler);
        }

        @Override
        public CompletionStage<Bytes> call(long id, String name, Bytes request, long timeoutNanos) {
            return ask(process, connectedNanos(id) < 0 ? null : urlOf(id), name, request, timeoutNanos)
                    .thenApply(Answer::body);
        }

        @Override
        public void start(Receiver listener) {
            receiver = listener;
            process.port = this;
        }

        @Override
        public void checkSenders(LongPredicate check) {
            senderCheck = check;
        }

        @Override
        public void addPeer(long id, List<String> urls) {
            removed.remove(id);
            peers.put(id, urls);
        }

        @Override
        public void removePeer(long id) {
            removed.add(id);
            peers.remove(id);
            introduced.remove(id);
        }

        @Override
        public void send(List<Message> messages) {
            for (Message message : messages) {
                process.sends(message);
                long id = message.to();
                String url = urlOf(id); // both real transports also respond on a connection that the peer has opened
                Port target = portAt(url == null ? introduced.get(id) : url);
                if (target != null && !process.isDead()) {
                    carry(process, target.process, () -> target.receive(this, message), () -> {});
                }
            }
        }

        private void receive(Port sender, Message message) {
            if (receiver != null && accepts(sender, message)) {
                process.receives(message);
                receiver.receive(message);
            }
        }

        private boolean accepts(Port sender, Message message) {
            Receiver other = sender.receiver;
            if (sender.clusterId != clusterId || other == null || !senderCheck.test(sender.memberId)) {
                return false;
            } else if (removed.contains(sender.memberId)) {
                carry(process, sender.process, other::removed, () -> {});
                return false;
            }
            introduced.put(sender.memberId, sender.process.host.url());
            return message.to() == memberId;
        }

        @Override
        public void sendSnapshot(Message message, SnapshotState state) {
            Port target = portAt(urlOf(message.to()));
            Runnable lost = () -> ended(message, state, false);
            if (target == null) {
                carry(process, process, lost, () -> {});
                return;
            }
            Runnable arrive = () -> {
                boolean saved = false;
                try {
                    saved = !process.isDead() && target.save(this, message, new EitherForm(message, state));
                } finally {
                    boolean arrived = saved;
                    carry(process, process, () -> ended(message, state, arrived), () -> {});
                }
            };
            carry(process, target.process, arrive, lost);
        }

        private boolean save(Port sender, Message message, SnapshotState state) {
            if (receiver == null || !accepts(sender, message)) {
                return false;
            }
            try (InputStream content = state.open()) {
                receiver.receiveSnapshot(message, content);
                return true;
            } catch (IOException e) {
                return false;
            }
        }

        private void ended(Message message, SnapshotState state, boolean arrived) {
            state.close();
            if (receiver != null) {
                receiver.snapshotSent(message.to(), arrived);
            }
        }

        @Override
        public long connectedNanos(long id) {
            Port target = portAt(urlOf(id));
            boolean connected = target != null
                    && target.memberId == id
                    && target.clusterId == clusterId
                    && !target.removed.contains(memberId)
                    && !isCut(process, target.process)
                    && !isCut(target.process, process);
            return connected ? TimeUnit.HOURS.toNanos(1) : -1;
        }

        @Override
        public void close() {
            process.port = null;
        }
    }
}
