/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.transport.peer.InboundMessageFilter;

/**
 * Parts of the transport that all peers share.
 *
 * @param channels opens connections
 * @param identity identity of this member
 * @param filter passes received messages to the receiver
 * @param observer notified about traffic and connections
 * @param dialTimeoutNanos time limit for establishing a connection
 * @param messageBytesMax maximum length of a received message
 */
record PeerContext(
        PeerEventLoop loop,
        ChannelFactory channels,
        IdentityMetadata identity,
        InboundMessageFilter filter,
        PeerObserver observer,
        PeerSockets sockets,
        long dialTimeoutNanos,
        long messageBytesMax) {}
