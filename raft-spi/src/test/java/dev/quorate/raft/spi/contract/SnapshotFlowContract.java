/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.MessageType;
import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.Snapshot;
import dev.quorate.raft.spi.SnapshotMark;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Contract of {@link PeerTransport} for slow snapshot transfers: they use bounded memory, and delay neither messages
 * nor other transfers.
 */
public abstract class SnapshotFlowContract {
    private static final long LENGTH = 300L << 20;
    private static final long IN_FLIGHT_MAX =
            60L << 20; // buffers of sockets and transports, much less than the content

    private static final int STALLED_LENGTH = 1 << 20;
    private static final int TRANSFERS = 5; // more than a member receives concurrently

    private final Opening opening;
    private final AtomicLong skippedNanos = new AtomicLong();
    private final String oneUrl = "http://127.0.0.1:" + FreePort.next();
    private final String twoUrl = "http://127.0.0.1:" + FreePort.next();
    private final PeerTransport one;
    private final PeerTransport two;
    private final List<PeerTransport> others = new ArrayList<>();
    private final SlowReceiver sender = new SlowReceiver();
    private final SlowReceiver receiver = new SlowReceiver();
    private final CountDownLatch end = new CountDownLatch(1);

    /** Creates a transport. */
    @FunctionalInterface
    protected interface Opening {
        /** Creates a transport without starting it. It detects silent senders with the given registry. */
        PeerTransport open(PeerSettings settings, IncomingSnapshots incoming);
    }

    /**
     * Creates the tests of one transport.
     *
     * @param opening creates it
     */
    protected SnapshotFlowContract(Opening opening) {
        this.opening = opening;
        one = open(1, List.of(oneUrl));
        two = open(2, List.of(twoUrl));
    }

    private PeerTransport open(long id, List<String> urls) {
        PeerSettings settings = new PeerSettings(
                new PeerIdentity(id, 1, urls, "3.7.1", "3.0.0"), urls, null, TimeUnit.SECONDS.toNanos(2), 1_572_864);
        return opening.open(
                settings, new IncomingSnapshots(() -> System.nanoTime() + skippedNanos.get(), settings.sockets()));
    }

    /** Receives messages immediately, but snapshots only after {@link #allowed}. */
    private static final class SlowReceiver implements PeerTransport.Receiver {
        private final BlockingQueue<Message> messages = new LinkedBlockingQueue<>();
        private final BlockingQueue<Boolean> sent = new LinkedBlockingQueue<>();
        private final CountDownLatch started = new CountDownLatch(1);
        private final CountDownLatch allowed = new CountDownLatch(1);
        private final AtomicLong readBytes = new AtomicLong();
        private final BlockingQueue<Boolean> received = new LinkedBlockingQueue<>(); // true for each complete transfer
        private final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();

        @Override
        public void receive(Message message) {
            messages.add(message);
        }

        @Override
        public void receiveSnapshot(Message message, InputStream state) throws IOException {
            started.countDown();
            try {
                if (!allowed.await(60, TimeUnit.SECONDS)) {
                    throw new IOException("never allowed");
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException(e);
            }
            byte[] piece = new byte[1 << 16];
            boolean complete = false;
            try {
                for (int read = state.read(piece); read >= 0; read = state.read(piece)) {
                    readBytes.addAndGet(read);
                }
                complete = true;
            } finally {
                received.add(complete);
            }
        }

        @Override
        public void unreachable(long memberId) {}

        @Override
        public void snapshotSent(long memberId, boolean arrived) {
            sent.add(arrived);
        }

        @Override
        public void removed() {}

        @Override
        public void failed(Throwable cause) {
            failures.add(cause);
        }
    }

    /** Content whose second half blocks until the test ends, as if the sender had lost its network. */
    private static final class StalledContent implements PeerTransport.SnapshotState {
        private final CountDownLatch end;

        StalledContent(CountDownLatch end) {
            this.end = end;
        }

        @Override
        public long length() {
            return 2 * STALLED_LENGTH;
        }

        @Override
        public InputStream open() {
            InputStream blocking = new InputStream() {
                @Override
                public int read() throws IOException {
                    try {
                        end.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                    throw new IOException("end of the test");
                }

                @Override
                public int read(byte[] target, int offset, int length) throws IOException {
                    return read();
                }
            };
            return new SequenceInputStream(new ByteArrayInputStream(new byte[STALLED_LENGTH]), blocking);
        }

        @Override
        public void close() {}
    }

    /** Content of zeros. Counts the bytes that were read. */
    private static final class ZeroContent implements PeerTransport.SnapshotState {
        private final AtomicLong read = new AtomicLong();

        @Override
        public long length() {
            return LENGTH;
        }

        @Override
        public InputStream open() {
            return new InputStream() {
                @Override
                public int read() {
                    return read.get() < LENGTH ? (int) (read.incrementAndGet() & 0) : -1;
                }

                @Override
                public int read(byte[] target, int offset, int length) {
                    int count = (int) Math.min(length, LENGTH - read.get());
                    read.addAndGet(count);
                    return count == 0 && length > 0 ? -1 : count;
                }
            };
        }

        @Override
        public void close() {}
    }

    private static Message heartbeat(long commit) {
        return Message.of(MessageType.HEARTBEAT).from(1).to(2).commit(commit).build();
    }

    private static Message snapshot() {
        SnapshotMark mark = new SnapshotMark(9, 1, ConfState.of(List.of(1L, 2L), List.of()));
        return Message.of(MessageType.SNAPSHOT)
                .from(1)
                .to(2)
                .snapshot(new Snapshot(mark, Bytes.EMPTY))
                .build();
    }

    @BeforeEach
    void start() throws IOException, InterruptedException {
        one.addPeer(2, List.of(twoUrl));
        two.addPeer(1, List.of(oneUrl));
        two.start(receiver);
        one.start(sender);
        Message first = null;
        for (int i = 0; first == null && i < 60; i++) { // messages may be lost before the connection
            one.send(List.of(heartbeat(1)));
            first = receiver.messages.poll(500, TimeUnit.MILLISECONDS);
        }
        assertThat(first).isEqualTo(heartbeat(1));
    }

    /** Returns the next message, without duplicates of the first one. */
    private @Nullable Message next() throws InterruptedException {
        Message message = receiver.messages.poll(30, TimeUnit.SECONDS);
        while (heartbeat(1).equals(message)) {
            message = receiver.messages.poll(30, TimeUnit.SECONDS);
        }
        return message;
    }

    @AfterEach
    void stop() {
        receiver.allowed.countDown();
        end.countDown();
        one.close();
        two.close();
        others.forEach(PeerTransport::close);
        assertThat(sender.failures).isEmpty();
        assertThat(receiver.failures).isEmpty();
    }

    @Test
    @Tag("slow")
    void limitsBufferedDataWithoutDelayingMessages() throws InterruptedException {
        ZeroContent state = new ZeroContent();
        one.sendSnapshot(snapshot(), state);
        assertThat(receiver.started.await(30, TimeUnit.SECONDS)).isTrue();
        for (int i = 2; i < 500; i++) {
            one.send(List.of(heartbeat(i)));
            assertThat(next()).isEqualTo(heartbeat(i));
        }

        assertThat(state.read.get()).isLessThan(IN_FLIGHT_MAX);
        receiver.allowed.countDown();
        assertThat(sender.sent.poll(60, TimeUnit.SECONDS)).isTrue();
        assertThat(receiver.readBytes.get()).isEqualTo(LENGTH);
    }

    /** A receiver that syncs to a slow disk reads nothing for longer than the write timeout of messages. */
    @Test
    @Tag("slow")
    void waitsForAReceiverThatStalls() throws InterruptedException {
        one.sendSnapshot(snapshot(), new ZeroContent());
        assertThat(receiver.started.await(30, TimeUnit.SECONDS)).isTrue();

        assertThat(sender.sent.poll(8, TimeUnit.SECONDS)).isNull();
        receiver.allowed.countDown();
        assertThat(sender.sent.poll(60, TimeUnit.SECONDS)).isTrue();
        assertThat(receiver.readBytes.get()).isEqualTo(LENGTH);
    }

    /** Starts a transfer that stalls after its first half, from a restarted member 1. */
    private void startStalledTransfer() throws IOException {
        PeerTransport restarted = open(1, List.of());
        others.add(restarted);
        restarted.addPeer(2, List.of(twoUrl));
        restarted.start(sender);
        await("connection", () -> restarted.connectedNanos(2) >= 0);
        restarted.sendSnapshot(snapshot(), new StalledContent(end));
    }

    private static void await(String what, BooleanSupplier condition) {
        for (int i = 0; i < 30_000; i++) {
            if (condition.getAsBoolean()) {
                return;
            }
            LockSupport.parkNanos(1_000_000);
        }
        throw new AssertionError("timed out waiting for: " + what);
    }

    @Test
    void abortsSilentTransfers() throws IOException, InterruptedException {
        receiver.allowed.countDown();
        startStalledTransfer();
        await("first half", () -> receiver.readBytes.get() == STALLED_LENGTH);
        assertThat(receiver.received).isEmpty();
        Boolean complete = null;
        for (int i = 0; complete == null && i < 60; i++) { // the silence may start after the first step
            skippedNanos.addAndGet(IncomingSnapshots.silenceNanos(PeerSockets.DEFAULTS));
            complete = receiver.received.poll(500, TimeUnit.MILLISECONDS);
        }

        assertThat(complete).isFalse();
    }

    @Test
    void replacesAnUnfinishedTransferOfTheSameMember() throws IOException, InterruptedException {
        receiver.allowed.countDown();
        for (int i = 1; i <= TRANSFERS; i++) {
            startStalledTransfer();
            long expected = (long) i * STALLED_LENGTH;
            await("first half", () -> receiver.readBytes.get() == expected);
            if (i > 1) {
                assertThat(receiver.received.poll(30, TimeUnit.SECONDS)).isFalse();
            }
        }
        one.sendSnapshot(snapshot(), TestState.of(1_000));

        Boolean first = receiver.received.poll(30, TimeUnit.SECONDS);
        Boolean second = receiver.received.poll(30, TimeUnit.SECONDS);
        assertThat(Arrays.asList(first, second)).containsExactlyInAnyOrder(false, true);
    }

    @Test
    void abortsTransfersOnClose() throws InterruptedException {
        one.sendSnapshot(snapshot(), new ZeroContent());
        assertThat(receiver.started.await(30, TimeUnit.SECONDS)).isTrue();
        one.close();

        assertThat(sender.sent.poll(30, TimeUnit.SECONDS)).isFalse();
        receiver.allowed.countDown();
        two.close();
        assertThat(receiver.readBytes.get()).isLessThan(IN_FLIGHT_MAX);
    }
}
