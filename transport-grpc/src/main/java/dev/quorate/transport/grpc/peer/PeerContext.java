/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.transport.peer.InboundMessageFilter;

/**
 * Parts of the transport that all peers share.
 *
 * @param channels opens connections
 * @param identity identity of this member
 * @param filter passes received messages to the receiver
 * @param observer notified about traffic and connections
 * @param settings has the timeouts and limits
 */
record PeerContext(
        PeerEventLoop loop,
        ChannelFactory channels,
        IdentityMetadata identity,
        InboundMessageFilter filter,
        PeerObserver observer,
        PeerSettings settings) {
    PeerSockets sockets() {
        return settings.sockets();
    }

    long dialTimeoutNanos() {
        return settings.dialTimeoutNanos();
    }

    long messageBytesMax() {
        return settings.messageBytesMax();
    }
}
