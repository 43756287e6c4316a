/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Peer management, message queues and snapshot transfers that all transports between members share.
 *
 * <p>Starting points: {@link dev.quorate.transport.peer.AbstractPeerTransport} implements the ports of raft-spi except
 * for the network; {@link dev.quorate.transport.peer.RemotePeer} is the connection to one other member. A transport
 * extends both and adds dialling, streams and framing.
 *
 * <p>Each transport has one event loop, which never blocks. It owns all state of a {@code RemotePeer} except for the
 * queues of outgoing messages. Snapshots are read and written on threads of their own ({@code SnapshotThreads}), with
 * bounded buffers in between.
 *
 * <p>Limits, timeouts and the rules for rejecting a member are those of etcd v3.7.1,
 * {@code server/etcdserver/api/rafthttp}.
 */
@NullMarked
package dev.quorate.transport.peer;

import org.jspecify.annotations.NullMarked;
