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
import dev.quorate.server.feature.autopilot.state.Report;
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
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Network that routes by URL. Like the real transports, a port accepts Raft messages only for its own member and
 * cluster, and calls from any instance. No map or set here is iterated.
 */
final class UrlNetwork {
    private final Chance chance;
    private final LongSupplier millis;
    private final AutopilotRules rules;
    private final Map<String, Pod> addresses = new HashMap<>();
    private final Set<List<Integer>> cut = new HashSet<>();
    private final PriorityQueue<Flight> flights =
            new PriorityQueue<>(Comparator.comparingLong(Flight::dueMillis).thenComparingLong(Flight::number));
    private long sent;
    private int latePercent;
    private long healedMillis = Long.MIN_VALUE / 2;

    private record Flight(long dueMillis, long number, Runnable arrival) {}

    UrlNetwork(Chance chance, LongSupplier millis, AutopilotRules rules) {
        this.chance = chance;
        this.millis = millis;
        this.rules = rules;
    }

    /** Lets the URL of a pod lead to it. */
    void route(Pod pod) {
        addresses.put(pod.url, pod);
    }

    /** Cuts one direction of a link. */
    void cut(Pod from, Pod to) {
        cut.add(List.of(from.number, to.number));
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

    /** Delivers the next message that is due, and returns whether there was one. */
    boolean deliver() {
        if (flights.isEmpty() || flights.element().dueMillis > millis.getAsLong()) {
            return false;
        }
        flights.remove().arrival.run();
        return true;
    }

    private boolean isCut(InstanceProcess from, InstanceProcess to) {
        return !cut.isEmpty() && cut.contains(List.of(from.pod.number, to.pod.number));
    }

    private void carry(InstanceProcess from, InstanceProcess to, Runnable arrive, Runnable lost) {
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
        Pod pod = addresses.get(url);
        return pod == null || pod.process == null || !pod.url.equals(url) ? null : pod.process.port;
    }

    /** Returns the members that the instance at a URL knows. */
    List<Member> membersAt(String url) {
        Port port = portAt(url);
        return port == null || port.process.member == null
                ? List.of()
                : port.process.member.membership().members();
    }

    /** Calls the instance at a URL. */
    CompletionStage<Bytes> ask(InstanceProcess from, @Nullable String url, String name, Bytes request, long nanos) {
        Port port = portAt(url);
        if (port == null || from.isDead()) {
            return CompletableFuture.failedFuture(new PeerCallException(Reason.UNREACHABLE, "connection refused"));
        }
        CompletableFuture<Bytes> result = new CompletableFuture<>();
        var timeout = from.timer.schedule(
                () -> result.completeExceptionally(new PeerCallException(Reason.UNKNOWN_OUTCOME, "timed out")),
                nanos,
                TimeUnit.NANOSECONDS);
        InstanceProcess to = port.process;
        if (name.equals(Report.CALL)) {
            to.pod.calledMillis = millis.getAsLong();
        }
        Runnable serve = () -> port.answer(name, request).whenComplete((answer, failure) -> {
            Runnable seen = failure == null && name.equals(Report.CALL) ? rules.answers(to, answer, from) : () -> {};
            Runnable complete = () -> {
                timeout.cancel(false);
                if (failure != null) {
                    result.completeExceptionally(failure);
                } else if (!result.isDone()) {
                    seen.run();
                    result.complete(answer);
                }
            };
            carry(to, from, complete, () -> {});
        });
        Runnable arrive = () -> {
            if (name.equals(Report.CALL) && to.port == port) {
                rules.recovery.called(to, from, Report.decode(request).instance());
            }
            serve.run();
        };
        carry(from, to, arrive, () -> {});
        return result;
    }

    /** Creates a peer port; that of an instance that waits for a cluster has the cluster id 0. */
    Port port(InstanceProcess process, long memberId, long clusterId) {
        return new Port(process, memberId, clusterId);
    }

    /** Peer transport of one process. */
    final class Port implements PeerTransport, PeerCalls {
        private final InstanceProcess process;
        private final long memberId;
        private final long clusterId;
        private final Map<String, Handler> handlers = new HashMap<>();
        private final Map<Long, List<String>> peers = new HashMap<>();
        private final Map<Long, String> introduced = new HashMap<>(); // the URLs of senders
        private final Set<Long> removed = new HashSet<>();
        private @Nullable Receiver receiver;

        private Port(InstanceProcess process, long memberId, long clusterId) {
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
            Handler handler = handlers.get(name);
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
            return ask(process, connectedNanos(id) < 0 ? null : urlOf(id), name, request, timeoutNanos);
        }

        @Override
        public void start(Receiver listener) {
            receiver = listener;
            process.port = this;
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
                rules.sends(process, message);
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
                rules.receives(process, message);
                receiver.receive(message);
            }
        }

        private boolean accepts(Port sender, Message message) {
            Receiver other = sender.receiver;
            if (sender.clusterId != clusterId || other == null) {
                return false;
            } else if (removed.contains(sender.memberId)) {
                carry(process, sender.process, other::removed, () -> {});
                return false;
            }
            introduced.put(sender.memberId, sender.process.pod.url);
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
