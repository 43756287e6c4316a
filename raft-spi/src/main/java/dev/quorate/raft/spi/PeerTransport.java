/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;
import org.apiguardian.api.API;

/**
 * Sends Raft messages and snapshots to other members and receives theirs.
 *
 * <p>Implemented by peer transports (HTTP, gRPC, in memory), called by the Raft node. All methods are thread-safe.
 * Except for {@link #start} and {@link #close}, they do not block and do not throw exceptions.
 *
 * <p><b>Delivery.</b> Messages may be lost, delayed, duplicated or reordered; Raft repeats them as necessary. They are
 * never altered, and never delivered to another member or another cluster. Connections of removed members are rejected.
 *
 * <p><b>Limits.</b> The queue for each member is bounded, so that a slow or dead member does not delay others. Messages
 * that do not fit are dropped, and the loss is reported to {@link Receiver#unreachable}.
 *
 * <pre>{@code
 * transport.addPeer(2, urls);
 * transport.start(receiver);
 * transport.send(messages);               // returns immediately
 * transport.sendSnapshot(message, state); // later: receiver.snapshotSent(2, true)
 * }</pre>
 */
@API(status = API.Status.STABLE)
public interface PeerTransport extends AutoCloseable {
    /**
     * Receives messages and notifications. Implemented by the Raft node. Methods are called on any thread, must return
     * quickly and must not throw exceptions.
     */
    interface Receiver {
        /**
         * Called when a message has arrived. Its sender is the member at the other end of the connection, or a member
         * for which that one forwards it.
         *
         * @param message any type except snapshots and {@link MessageType#isLocal() local} messages
         */
        void receive(Message message);

        /**
         * Called when several messages have arrived together. More efficient than single calls.
         *
         * @param messages messages in order, as for {@link #receive(Message)}
         */
        default void receive(List<Message> messages) {
            messages.forEach(this::receive);
        }

        /**
         * Called when a snapshot arrives. Returns after reading and saving the content, and may block.
         *
         * @param state content of the snapshot; reading fails on transmission errors
         * @throws IOException if the content is incomplete or cannot be saved; reported to the sender
         */
        void receiveSnapshot(Message message, InputStream state) throws IOException;

        /** Called when messages to a member were dropped. Called once per loss of the connection, not per message. */
        void unreachable(long memberId);

        /**
         * Called when all addresses of a previously connected member refuse connections, which usually means that its
         * process has ended. Called at most once per loss of the connection.
         */
        default void refused(long memberId) {}

        /**
         * Called exactly once per snapshot, when its transfer has ended.
         *
         * @param memberId the receiver of the snapshot
         * @param arrived whether it has saved the snapshot
         */
        void snapshotSent(long memberId, boolean arrived);

        /** Called when another member reports that this member was removed from the cluster. This member must stop. */
        void removed();

        /**
         * Called after an unrecoverable failure of the transport, such as a violated invariant or an {@link Error}.
         * This member must stop. Network failures are not reported here.
         */
        default void failed(Throwable cause) {
            throw new IllegalStateException("the peer transport has failed", cause);
        }
    }

    /** Content of a snapshot to be sent. */
    interface SnapshotState extends AutoCloseable {
        /**
         * Returns the length of the content.
         *
         * @return bytes
         */
        long length();

        /**
         * Opens the content. Called on a thread of the transport, which may block.
         *
         * @return a stream of exactly {@link #length} bytes
         * @throws IOException if the content cannot be read
         */
        InputStream open() throws IOException;

        /**
         * Opens the content in a form that is cheaper to produce, if the receiver understands it. Such a stream marks
         * its own end, and {@link #length} does not apply to it. Called on a thread of the transport, which may block.
         * A transport need not call this method.
         *
         * @param memberId the receiver
         * @return the stream; empty if the transport must use {@link #open}, which is the default
         * @throws IOException if the receiver cannot be asked, or the content cannot be read
         */
        default Optional<InputStream> openFor(long memberId) throws IOException {
            return Optional.empty();
        }

        /** Releases the content. Called by the transport exactly once, even if the transfer has failed. */
        @Override
        void close();
    }

    /**
     * Starts to listen and connects to all known members.
     *
     * @param receiver receives messages
     * @throws IOException if an address is not available
     */
    void start(Receiver receiver) throws IOException;

    /**
     * Sets a check of each process that connects with the id of this cluster, before its messages are delivered. Once
     * the check has returned false, the transport neither sends nor receives. Must be called before {@link #start}. By
     * default nothing is checked.
     *
     * @param check called with the member id of the sender, on any thread
     */
    default void checkSenders(LongPredicate check) {}

    /**
     * Adds a member or changes its addresses.
     *
     * @param urls its addresses in the order in which they are tried
     */
    void addPeer(long memberId, List<String> urls);

    /**
     * Removes a member. Its queued messages are dropped. From now on its connections are rejected, with the information
     * that it was removed.
     *
     * @param memberId the member; its connections are rejected even if it was unknown
     */
    void removePeer(long memberId);

    /**
     * Sends messages. Appends to the same member arrive in order, as do proposals and the other messages, except while
     * connections open or close. Messages to unknown members are dropped.
     *
     * @param messages any types except snapshots and {@link MessageType#isLocal() local} messages
     */
    void send(List<Message> messages);

    /**
     * Sends a snapshot. Other messages are not delayed by the transfer.
     *
     * @param state content of the snapshot; closed by the transport
     */
    void sendSnapshot(Message message, SnapshotState state);

    /**
     * Returns how long a member has been connected.
     *
     * @return nanoseconds; -1 if the member is unknown or not connected
     */
    long connectedNanos(long memberId);

    /** Closes all connections. No more messages are received when the method returns. */
    @Override
    void close();
}
