/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdException;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import java.io.IOException;
import java.io.InputStream;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Transport of one member in a {@link MemoryNetwork}. One thread delivers its messages and calls.
 *
 * <p>A lost connection is reported as refused, so that the followers of a lost leader need not wait for a timeout.
 */
final class MemoryPeers implements PeerTransport, PeerCalls {
    private static final int QUEUED_MAX = 4096;
    private static final Set<MessageType> FORWARDED =
            EnumSet.of(MessageType.PROPOSE, MessageType.READ_INDEX, MessageType.TRANSFER_LEADER);

    private final MemoryNetwork network;
    private final String address;
    private final long id;
    private final long clusterId;
    private final Map<Long, List<String>> peers = new ConcurrentHashMap<>();
    private final Set<Long> removed = ConcurrentHashMap.newKeySet();
    private final Set<Long> lossReported = ConcurrentHashMap.newKeySet();
    private final Map<Long, Long> connectedSince = new ConcurrentHashMap<>();
    private final Set<Call> pendingCalls = ConcurrentHashMap.newKeySet();
    private final Map<String, Handler> handlers = new ConcurrentHashMap<>();
    private final ExecutorService inbox = new ThreadPoolExecutor(
            1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(QUEUED_MAX), MemoryPeers::daemon);
    private final ExecutorService transfers = Executors.newCachedThreadPool(MemoryPeers::daemon);
    private volatile @Nullable Receiver receiver; // null before the start and after the close

    private record Call(long callee, CompletableFuture<Bytes> answer) {}

    MemoryPeers(MemoryNetwork network, PeerSettings settings) {
        this.network = network;
        address = settings.listenUrls().get(0);
        id = settings.identity().memberId();
        clusterId = settings.identity().clusterId();
    }

    private static Thread daemon(Runnable work) {
        Thread thread = new Thread(work, "quorate-test-network");
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public void start(Receiver target) {
        receiver = target;
        network.listen(address, this);
    }

    @Override
    public void addPeer(long memberId, List<String> urls) {
        removed.remove(memberId);
        peers.put(memberId, List.copyOf(urls));
    }

    @Override
    public void removePeer(long memberId) {
        peers.remove(memberId);
        removed.add(memberId);
    }

    /** Returns the transport of another member; null if there is no connection to it. */
    private @Nullable MemoryPeers find(long memberId) {
        for (String url : peers.getOrDefault(memberId, List.of())) {
            MemoryPeers remote = network.reach(address, url);
            if (receiver != null && remote != null && remote.id == memberId && remote.clusterId == clusterId) {
                if (remote.removed.contains(id)) {
                    tell(Receiver::removed);
                    return null;
                }
                connectedSince.computeIfAbsent(memberId, first -> Waits.nanos());
                return remote;
            }
        }
        return null;
    }

    private void tell(Consumer<Receiver> news) {
        Receiver target = receiver;
        if (target != null) {
            try {
                news.accept(target);
            } catch (RuntimeException | Error e) {
                target.failed(e);
            }
        }
    }

    private static boolean offer(ExecutorService executor, Runnable task) {
        try {
            executor.execute(task);
            return true;
        } catch (RejectedExecutionException fullOrClosed) {
            return false;
        }
    }

    @Override
    public void send(List<Message> messages) {
        for (Message message : messages) {
            long to = message.to();
            if (peers.containsKey(to) && (message.from() == id || FORWARDED.contains(message.type()))) {
                MemoryPeers remote = find(to);
                if (remote == null) {
                    reportDisconnection(to);
                } else if (offer(remote.inbox, () -> remote.receive(this, message))) {
                    lossReported.remove(to);
                } else {
                    reportLoss(to);
                }
            }
        }
    }

    private void receive(MemoryPeers sender, Message message) {
        if (network.connects(sender.address, address) && !removed.contains(message.from())) {
            tell(target -> target.receive(message));
        }
    }

    private void reportLoss(long memberId) {
        if (lossReported.add(memberId)) {
            tell(target -> target.unreachable(memberId));
        }
    }

    private void reportDisconnection(long memberId) {
        reportLoss(memberId);
        if (connectedSince.remove(memberId) != null) {
            // After the messages that have arrived, or a last heartbeat would bring the lost leader back.
            offer(inbox, () -> tell(target -> target.refused(memberId)));
        }
        pendingCalls.stream()
                .filter(call -> call.callee == memberId)
                .forEach(call -> fail(call.answer, Reason.UNKNOWN_OUTCOME, "connection lost"));
    }

    /** Reports the connections that a change of the network has ended. */
    void checkConnections() {
        connectedSince.keySet().stream().filter(other -> find(other) == null).forEach(this::reportDisconnection);
    }

    @Override
    public void sendSnapshot(Message message, SnapshotState state) {
        if (!offer(transfers, () -> transfer(message, state))) {
            state.close();
        }
    }

    private void transfer(Message message, SnapshotState state) {
        boolean arrived = deliver(message, state);
        tell(target -> target.snapshotSent(message.to(), arrived));
    }

    private boolean deliver(Message message, SnapshotState state) {
        MemoryPeers remote = find(message.to());
        try (state;
                InputStream content = new ExactStream(state.open(), state.length())) {
            if (remote == null) {
                return false;
            }
            // A thread of the receiver writes its files, so that its close waits for that.
            return remote.transfers.submit(() -> remote.save(message, content)).get();
        } catch (IOException | ExecutionException | RejectedExecutionException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private boolean save(Message message, InputStream content) throws IOException {
        Receiver target = receiver;
        if (target != null) {
            target.receiveSnapshot(message, content);
        }
        return target != null;
    }

    @Override
    public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
        CompletableFuture<Bytes> answer = new CompletableFuture<>();
        Call call = new Call(memberId, answer);
        pendingCalls.add(call);
        answer.whenComplete((body, failure) -> pendingCalls.remove(call));
        MemoryPeers remote = find(memberId);
        if (remote == null || !offer(remote.inbox, () -> remote.answer(name, request, answer))) {
            fail(answer, Reason.UNREACHABLE, "member is not connected");
        }
        return answer.orTimeout(timeoutNanos, TimeUnit.NANOSECONDS)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure instanceof TimeoutException
                                ? new PeerCallException(Reason.UNKNOWN_OUTCOME, "timed out")
                                : failure));
    }

    /** Answers a caller that belongs to no cluster yet. */
    CompletableFuture<Answer> answer(String name, Bytes request) {
        CompletableFuture<Bytes> body = new CompletableFuture<>();
        if (!offer(inbox, () -> answer(name, request, body))) {
            fail(body, Reason.UNREACHABLE, "the transport is closed");
        }
        return body.thenApply(bytes -> new Answer(clusterId, bytes));
    }

    private void answer(String name, Bytes request, CompletableFuture<Bytes> answer) {
        Handler handler = handlers.get(name);
        if (handler == null) {
            fail(answer, Reason.NOT_HANDLED, "there is no handler for calls of " + name);
            return;
        }
        CompletableFuture.completedFuture(request).thenCompose(handler::answer).whenComplete((body, failure) -> {
            if (failure == null) {
                answer.complete(body);
            } else if (EtcdException.causeOf(failure) instanceof PeerCallException known) {
                answer.completeExceptionally(known);
            } else {
                fail(answer, Reason.REFUSED, EtcdException.causeOf(failure).toString());
            }
        });
    }

    private static void fail(CompletableFuture<Bytes> answer, Reason reason, String text) {
        answer.completeExceptionally(new PeerCallException(reason, text));
    }

    @Override
    public void handle(String name, Handler handler) {
        if (handlers.putIfAbsent(name, handler) != null) {
            throw new IllegalStateException("there is already a handler for calls of " + name);
        }
    }

    @Override
    public long connectedNanos(long memberId) {
        Long since = find(memberId) == null ? null : connectedSince.get(memberId);
        return since == null ? -1 : Waits.nanos() - since;
    }

    @Override
    public void close() {
        receiver = null;
        network.close(address, this);
        pendingCalls.forEach(call -> fail(call.answer, Reason.UNKNOWN_OUTCOME, "the transport is closed"));
        inbox.shutdown();
        transfers.shutdown();
        try {
            inbox.awaitTermination(Waits.LIMIT.toNanos(), TimeUnit.NANOSECONDS);
            transfers.awaitTermination(Waits.LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Fails if the content of a snapshot ends early. */
    private static final class ExactStream extends InputStream {
        private final InputStream source;
        private long left;

        ExactStream(InputStream source, long length) {
            this.source = source;
            left = length;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int count = source.read(target, offset, length);
            if (count < 0 && left > 0) {
                throw new IOException("the snapshot ends " + left + " bytes early");
            }
            left -= Math.max(count, 0);
            return count;
        }

        @Override
        public void close() throws IOException {
            source.close();
        }
    }
}
