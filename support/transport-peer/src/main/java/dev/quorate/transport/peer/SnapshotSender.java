/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerTransport.SnapshotState;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Sends one snapshot to one peer, on a thread of its own that blocks while the network accepts no more data.
 *
 * <p>Source: etcd v3.7.1, {@code rafthttp/snapshot_sender.go}.
 */
@API(status = API.Status.INTERNAL)
public abstract class SnapshotSender {
    private static final Logger LOG = Logs.of(SnapshotSender.class);
    private static final int CHUNK_BYTES = 512 << 10; // each chunk costs a switch of threads

    /** Least time limit for the response. The receiver checks and syncs the whole snapshot before it responds. */
    public static final long RESPONSE_NANOS = TimeUnit.SECONDS.toNanos(600);

    private final Message message;
    private final SnapshotState state;
    private final RemotePeer peer;
    private final PeerObserver observer;
    private long bytes = -1; // of the content; negative while it is not known
    private volatile boolean agreedForm;
    private volatile boolean cancelled;
    private volatile @Nullable Thread thread;

    /** Connection of a transport to which a snapshot is written. */
    @FunctionalInterface
    protected interface ChunkWriter {
        /**
         * Writes data, and waits while the connection accepts none.
         *
         * @throws IOException if the connection has failed
         * @throws InterruptedException if the transfer was cancelled
         */
        void write(Bytes chunk) throws IOException, InterruptedException;
    }

    /**
     * Creates a transfer.
     *
     * @param state content of the snapshot; closed when the transfer has ended
     * @param peer the receiver
     */
    protected SnapshotSender(Message message, SnapshotState state, RemotePeer peer) {
        this.message = message;
        this.state = state;
        this.peer = peer;
        this.observer = peer.observer();
    }

    RemotePeer peer() {
        return peer;
    }

    /** Makes {@link #run} return false soon. */
    void cancel() {
        cancelled = true;
        Thread running = thread;
        if (running != null) {
            running.interrupt();
        }
    }

    /** Sends the snapshot. Returns whether the peer has received and saved it. */
    boolean run() {
        thread = Thread.currentThread();
        long startNanos = Nanos.now();
        observer.snapshotSendStarted(peer.id());
        boolean sent = false;
        try {
            throwIfCancelled();
            try (InputStream content = open()) {
                log("sending database snapshot", null);
                throwIfCancelled();
                send(message, content);
            }
            sent = true;
            log("sent database snapshot", null);
        } catch (IOException | RuntimeException e) {
            log("failed to send database snapshot", e);
        } catch (InterruptedException e) {
            log("failed to send database snapshot", new IOException("stopped", e));
            Thread.currentThread().interrupt();
        } finally {
            state.close();
            observer.snapshotSent(peer.id(), Nanos.since(startNanos), sent);
        }
        return sent;
    }

    /** Returns whether the content has a form that the peer has agreed on. etcd would install it without a check. */
    protected final boolean hasAgreedForm() {
        return agreedForm;
    }

    private InputStream open() throws IOException {
        Optional<InputStream> agreed = state.openFor(peer.id());
        if (agreed.isPresent()) {
            agreedForm = true;
            return agreed.get();
        }
        bytes = state.length();
        return state.open();
    }

    /**
     * Connects to the peer, sends message and content, and waits until the peer has saved them. Closes the connection
     * in any case.
     *
     * @param content content of the snapshot, to be sent by {@link #copy}
     * @throws IOException if the transfer has failed
     * @throws InterruptedException if the transfer was cancelled
     */
    protected abstract void send(Message snapshot, InputStream content) throws IOException, InterruptedException;

    /**
     * Sends the content.
     *
     * @param content content of the snapshot
     * @param writer the connection
     * @return number of bytes
     * @throws IOException if reading or sending has failed, or the content does not have the announced length
     * @throws InterruptedException if the transfer was cancelled
     */
    protected final long copy(InputStream content, ChunkWriter writer) throws IOException, InterruptedException {
        long length = 0;
        for (Bytes chunk = read(content); !chunk.isEmpty(); chunk = read(content)) {
            throwIfCancelled();
            length += chunk.length();
            writer.write(chunk);
            observer.sent(peer.id(), chunk.length());
        }
        if (bytes >= 0 && length != bytes) {
            throw new IOException("snapshot has " + length + " bytes instead of " + bytes);
        }
        bytes = length;
        return length;
    }

    private static Bytes read(InputStream content) throws IOException {
        byte[] chunk = new byte[CHUNK_BYTES];
        return Bytes.wrap(chunk, 0, content.readNBytes(chunk, 0, chunk.length));
    }

    private void throwIfCancelled() throws IOException {
        if (cancelled) {
            throw new IOException("stopped");
        }
    }

    private void log(String text, @Nullable Exception failure) {
        var event = (failure == null ? LOG.atInfo() : LOG.atWarn())
                .addKeyValue(
                        "snapshot-index",
                        message.snapshot() == null ? 0 : message.snapshot().index())
                .addKeyValue("remote-peer-id", Long.toHexString(peer.id()));
        if (bytes >= 0) {
            event = event.addKeyValue("bytes", bytes);
        }
        (failure == null ? event : event.addKeyValue("error", FailureText.of(failure))).log(text);
    }
}
