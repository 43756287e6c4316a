/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.memory;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.GuardedReceiver;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerCallException.Reason;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerTransport;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Transport of one member in a {@link MemoryNetwork}. */
final class MemoryPeers implements PeerTransport, PeerCalls {
    private static final Set<MessageType> FORWARDED =
            EnumSet.of(MessageType.PROPOSE, MessageType.READ_INDEX, MessageType.TRANSFER_LEADER);

    /** Time limit for calls. The limit of the caller is ignored, because the length of a step is undefined. */
    static final int CALL_STEPS_MAX = 1_000;

    private final MemoryNetwork network;
    private final PeerSettings settings;
    private final Map<Long, List<String>> peers = new HashMap<>();
    private final Set<Long> removed = new HashSet<>();
    private final Set<Long> lossReported = new HashSet<>();
    private final Set<Long> connectedBefore = new HashSet<>();
    private final Map<String, Handler> handlers = new HashMap<>();
    private @Nullable Receiver receiver;
    private boolean closed;

    MemoryPeers(MemoryNetwork network, PeerSettings settings) {
        this.network = network;
        this.settings = settings;
    }

    private long id() {
        return settings.identity().memberId();
    }

    @Override
    public void start(Receiver target) {
        receiver = new GuardedReceiver(target);
        settings.listenUrls().forEach(address -> network.listen(address, this));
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
        List<String> urls = peers.getOrDefault(memberId, List.of());
        for (String url : urls) {
            MemoryPeers remote = network.at(url);
            if (remote != null
                    && !remote.closed
                    && remote.id() == memberId
                    && remote.settings.identity().clusterId()
                            == settings.identity().clusterId()
                    && !network.isCut(id(), memberId)) {
                return remote;
            }
        }
        return null;
    }

    @Override
    public void send(List<Message> messages) {
        if (receiver != null && !closed) {
            messages.forEach(this::send);
        }
    }

    private void send(Message message) {
        long to = message.to();
        if (!peers.containsKey(to)) {
            return;
        }
        MemoryPeers remote = find(to);
        if (remote == null || !network.transmit(id(), to, () -> deliver(message))) {
            reportLoss(to);
        } else {
            lossReported.remove(to);
            connectedBefore.add(to);
        }
    }

    private void deliver(Message message) {
        MemoryPeers remote = find(message.to());
        if (remote == null) {
            reportLoss(message.to());
        } else if (remote.removed.contains(id())) {
            reportRemoval();
        } else {
            remote.receive(id(), message);
        }
    }

    private void receive(long from, Message message) {
        boolean foreign = message.from() != from && !FORWARDED.contains(message.type());
        if (receiver != null && !closed && !foreign && !removed.contains(message.from())) {
            receiver.receive(message);
        }
    }

    private void reportLoss(long memberId) {
        if (receiver != null && !closed) {
            if (lossReported.add(memberId)) {
                receiver.unreachable(memberId);
            }
            boolean refused = peers.getOrDefault(memberId, List.of()).stream().allMatch(url -> network.at(url) == null);
            if (refused && connectedBefore.remove(memberId)) {
                receiver.refused(memberId);
            }
        }
    }

    private void reportRemoval() {
        if (receiver != null && !closed) {
            receiver.removed();
        }
    }

    // ---------------------------------------------------------------- snapshots

    @Override
    public void sendSnapshot(Message message, SnapshotState state) {
        byte[] content = new byte[0];
        boolean whole = false;
        try (InputStream in = state.open()) {
            content = in.readAllBytes();
            whole = content.length == state.length();
        } catch (IOException e) {
            whole = false;
        } finally {
            state.close();
        }
        byte[] sent = content;
        boolean complete = whole;
        if (find(message.to()) == null
                || !network.transmit(id(), message.to(), () -> deliverSnapshot(message, sent, complete))) {
            network.runLater(1, () -> reportSent(message.to(), false));
        }
    }

    private void deliverSnapshot(Message message, byte[] content, boolean whole) {
        MemoryPeers remote = find(message.to());
        boolean arrived = false;
        if (remote != null && remote.removed.contains(id())) {
            reportRemoval();
        } else if (remote != null && remote.receiver != null) {
            InputStream in = new ByteArrayInputStream(content);
            try {
                remote.receiver.receiveSnapshot(message, whole ? in : new SequenceInputStream(in, new FailingStream()));
                arrived = whole;
            } catch (IOException e) {
                arrived = false;
            }
        }
        reportSent(message.to(), arrived);
    }

    private void reportSent(long memberId, boolean arrived) {
        if (receiver != null && !closed) {
            receiver.snapshotSent(memberId, arrived);
        }
    }

    private static final class FailingStream extends InputStream {
        @Override
        public int read() throws IOException {
            throw new IOException("connection lost");
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            throw new IOException("connection lost");
        }
    }

    // ---------------------------------------------------------------- calls

    @Override
    public CompletionStage<Bytes> call(long memberId, String name, Bytes request, long timeoutNanos) {
        CompletableFuture<Bytes> answer = new CompletableFuture<>();
        if (find(memberId) == null) {
            fail(answer, Reason.UNREACHABLE, "member is not connected");
            return answer;
        }
        network.transmit(id(), memberId, () -> deliverCall(memberId, name, request, answer));
        network.runLater(CALL_STEPS_MAX, () -> fail(answer, Reason.UNKNOWN_OUTCOME, "timed out"));
        return answer;
    }

    private void deliverCall(long memberId, String name, Bytes request, CompletableFuture<Bytes> answer) {
        MemoryPeers remote = find(memberId);
        Handler handler = remote == null ? null : remote.handlers.get(name);
        if (remote == null) {
            fail(answer, Reason.UNKNOWN_OUTCOME, "connection lost");
        } else if (handler == null) {
            fail(answer, Reason.NOT_HANDLED, "there is no handler for calls of " + name);
        } else {
            handler.answer(request)
                    .whenComplete(
                            (body, failure) -> network.transmit(memberId, id(), () -> complete(answer, body, failure)));
        }
    }

    private static void complete(CompletableFuture<Bytes> answer, @Nullable Bytes body, @Nullable Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (body != null) {
            answer.complete(body);
        } else if (cause instanceof PeerCallException known) {
            answer.completeExceptionally(known);
        } else {
            fail(answer, Reason.REFUSED, String.valueOf(cause));
        }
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

    // ---------------------------------------------------------------- state

    @Override
    public long connectedNanos(long memberId) {
        MemoryPeers remote = find(memberId);
        boolean both = remote != null && !remote.removed.contains(id()) && !network.isCut(memberId, id());
        return both && receiver != null && !closed ? network.now() : -1;
    }

    @Override
    public void close() {
        closed = true;
        settings.listenUrls().forEach(address -> network.close(address, this));
    }
}
