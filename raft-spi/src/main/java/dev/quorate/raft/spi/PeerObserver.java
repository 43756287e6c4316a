/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.raft.spi;

import org.apiguardian.api.API;

/** Receives events of a peer transport for metrics. Methods are called on any thread and must not block. */
@API(status = API.Status.STABLE)
public interface PeerObserver {
    /** Ignores all events. */
    PeerObserver NONE = new PeerObserver() {};

    /**
     * Called when data was sent.
     *
     * @param memberId the receiver
     * @param bytes amount of data
     */
    default void sent(long memberId, long bytes) {}

    /**
     * Called when data was received.
     *
     * @param memberId the sender
     * @param bytes amount of data
     */
    default void received(long memberId, long bytes) {}

    /**
     * Called when data could not be sent.
     *
     * @param memberId the receiver
     */
    default void sendFailed(long memberId) {}

    /**
     * Called when data could not be received.
     *
     * @param memberId the sender
     */
    default void receiveFailed(long memberId) {}

    /**
     * Called when a member was connected or disconnected.
     *
     * @param active whether it is connected now
     */
    default void active(long memberId, boolean active) {}

    /**
     * Called after each failed attempt to connect to a member.
     *
     * @param reason the innermost cause
     */
    default void connectFailed(long memberId, String reason) {}

    /**
     * Called when a probe has shown the clock of a member.
     *
     * @param millis by how much the own clock is ahead, at least; negative if it is behind
     */
    default void clockDrift(long memberId, long millis) {}

    /**
     * Called when a member has answered a probe.
     *
     * @param nanos round trip time
     */
    default void roundTrip(long memberId, long nanos) {}

    /**
     * Called when the transfer of a snapshot to another member starts.
     *
     * @param memberId the receiver
     */
    default void snapshotSendStarted(long memberId) {}

    /**
     * Called when the transfer of a snapshot from another member starts.
     *
     * @param memberId the sender
     */
    default void snapshotReceiveStarted(long memberId) {}

    /**
     * Called when the transfer of a snapshot to another member has ended.
     *
     * @param memberId the receiver
     * @param nanos duration of the transfer
     * @param arrived whether the receiver has saved the snapshot
     */
    default void snapshotSent(long memberId, long nanos, boolean arrived) {}

    /**
     * Called when the transfer of a snapshot from another member has ended.
     *
     * @param memberId the sender
     * @param nanos duration of the transfer
     * @param whole whether the snapshot was complete and was saved
     */
    default void snapshotReceived(long memberId, long nanos, boolean whole) {}

    /** Called when a stream to a member was lost, even if the member stays connected through another one. */
    @API(status = API.Status.INTERNAL)
    default void streamLost(long memberId) {}

    /** Called when a member was removed. Events of its connections can still follow. */
    @API(status = API.Status.INTERNAL)
    default void removed(long memberId) {}
}
