/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.api.text.FailureText;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerObserver;
import java.io.IOException;
import java.io.InputStream;
import org.apiguardian.api.API;
import org.slf4j.Logger;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Delivers received snapshots to the receiver, with etcd's log messages and metrics. Thread-safe.
 *
 * <p>Source: etcd v3.7.1, {@code snapshotHandler} in {@code rafthttp/http.go}.
 */
@API(status = API.Status.INTERNAL)
public final class SnapshotDelivery {
    private static final Logger LOG = Logs.of(SnapshotDelivery.class);

    private final LocalIdentity identity;
    private final InboundMessageFilter filter;
    private final PeerObserver observer;

    /**
     * Creates a delivery.
     *
     * @param identity this member
     * @param filter provides the receiver
     * @param observer notified about each transfer
     */
    public SnapshotDelivery(LocalIdentity identity, InboundMessageFilter filter, PeerObserver observer) {
        this.identity = identity;
        this.filter = filter;
        this.observer = observer;
    }

    /**
     * Passes a snapshot to the receiver. Blocks until it is saved.
     *
     * @param message the snapshot message, already checked
     * @param transfer the transfer that provides the content
     * @throws IOException if the content is incomplete or could not be saved
     */
    public void deliver(Message message, InputStream content, IncomingSnapshots.Transfer transfer) throws IOException {
        long startNanos = Nanos.now();
        observer.snapshotReceiveStarted(message.from());
        boolean saved = false;
        log(LOG.atInfo(), message).log("receiving database snapshot");
        try {
            filter.receiver().receiveSnapshot(message, content);
            if (content.read() >= 0) {
                throw new IOException("the snapshot was not read to its end");
            }
            saved = true;
            log(LOG.atInfo(), message)
                    .addKeyValue("incoming-snapshot-size-bytes", transfer.receivedBytes())
                    .log("received and saved database snapshot");
        } catch (IOException e) {
            observer.receiveFailed(message.from());
            log(LOG.atWarn(), message)
                    .addKeyValue("error", FailureText.withRemedy(e))
                    .log("failed to save incoming database snapshot");
            throw e;
        } finally {
            observer.snapshotReceived(message.from(), Nanos.since(startNanos), saved);
        }
    }

    private LoggingEventBuilder log(LoggingEventBuilder event, Message message) {
        return event.addKeyValue("local-member-id", identity.memberId())
                .addKeyValue("remote-snapshot-sender-id", Long.toHexString(message.from()))
                .addKeyValue(
                        "incoming-snapshot-index",
                        message.snapshot() == null ? 0 : message.snapshot().index());
    }

    /** Logs that a snapshot was rejected before its delivery. */
    public static void warn(LocalIdentity identity, String text, long senderId, String error) {
        LOG.atWarn()
                .addKeyValue("local-member-id", identity.memberId())
                .addKeyValue("remote-snapshot-sender-id", Long.toHexString(senderId))
                .addKeyValue("error", error)
                .log(text);
    }
}
