/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import dev.quorate.api.text.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Locale;
import org.apiguardian.api.API;

/**
 * Receiver that reports exceptions of a peer transport. All threads, tasks and callbacks of a transport handle
 * exceptions in the same way:
 *
 * <ol>
 *   <li>A network failure closes the connection, and the transport connects again. Exhausted direct memory counts as a
 *       network failure: closing a connection frees its buffers.
 *   <li>An unexpected exception while handling one connection closes this connection, see {@link #connectionFailed}.
 *   <li>Any other exception, and any {@link Error}, stops the member, see {@link #failed}.
 * </ol>
 *
 * <p>Exceptions of the receiver itself stop the member too. The exception is {@link #receiveSnapshot}, which throws
 * them to fail the transfer, because the content of the snapshot may be the cause.
 *
 * <p>Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class GuardedReceiver implements PeerTransport.Receiver {
    private final PeerTransport.Receiver receiver;

    /** Wraps a receiver. */
    public GuardedReceiver(PeerTransport.Receiver receiver) {
        this.receiver = receiver;
    }

    /**
     * Returns whether an error means that direct memory for connection buffers is exhausted. The heap is not affected.
     *
     * @return true for the errors of the JDK and of Netty
     */
    public static boolean isOutOfDirectMemory(Throwable failure) {
        return failure instanceof OutOfMemoryError
                && FailureText.of(failure).toLowerCase(Locale.ROOT).contains("direct");
    }

    /**
     * Called after an exception has closed a connection. An {@link Error} stops the member; other exceptions are
     * ignored.
     *
     * @param cause the failure
     */
    public void connectionFailed(Throwable cause) {
        if (cause instanceof Error) {
            failed(cause);
        }
    }

    @Override
    public void failed(Throwable cause) {
        if (!isOutOfDirectMemory(cause)) {
            receiver.failed(cause);
        }
    }

    private void guard(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException | Error e) {
            failed(e);
        }
    }

    @Override
    public void receive(Message message) {
        receive(List.of(message));
    }

    @Override
    public void receive(List<Message> messages) {
        try { // not guard(): it would allocate an object per call
            receiver.receive(messages);
        } catch (RuntimeException | Error e) {
            failed(e);
        }
    }

    @Override
    public void receiveSnapshot(Message message, InputStream state) throws IOException {
        receiver.receiveSnapshot(message, state);
    }

    @Override
    public void unreachable(long memberId) {
        guard(() -> receiver.unreachable(memberId));
    }

    @Override
    public void refused(long memberId) {
        guard(() -> receiver.refused(memberId));
    }

    @Override
    public void snapshotSent(long memberId, boolean arrived) {
        guard(() -> receiver.snapshotSent(memberId, arrived));
    }

    @Override
    public void removed() {
        guard(receiver::removed);
    }
}
