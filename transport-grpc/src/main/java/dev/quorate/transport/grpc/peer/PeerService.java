/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.transport.peer.CallHandlers;
import dev.quorate.transport.peer.SnapshotThreads;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.Optional;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The gRPC service of the peer port. Confined to the event loop. */
final class PeerService {
    private static final Logger LOG = Logs.of(PeerService.class);

    private final PeerContext context;
    private final LongFunction<@Nullable GrpcPeer> peers;
    private final SnapshotThreads snapshotThreads;
    private final CallServer calls;
    private final IncomingSnapshots incoming;

    /**
     * Creates the service.
     *
     * @param peers returns the peer with a member id, and adds it if it is unknown; null if there are too many
     */
    PeerService(
            PeerContext context,
            LongFunction<@Nullable GrpcPeer> peers,
            CallHandlers handlers,
            SnapshotThreads snapshotThreads,
            IncomingSnapshots incoming) {
        this.context = context;
        this.peers = peers;
        this.snapshotThreads = snapshotThreads;
        this.incoming = incoming;
        this.calls = new CallServer(context, handlers);
    }

    ServerServiceDefinition definition() {
        return ServerInterceptors.intercept(
                ServerServiceDefinition.builder(PeerMethods.SERVICE)
                        .addMethod(PeerMethods.MESSAGES, this::openStream)
                        .addMethod(PeerMethods.SNAPSHOT, this::receiveSnapshot)
                        .addMethod(PeerMethods.CALL, calls)
                        .build(),
                new CallExceptionInterceptor(context.loop()));
    }

    private ServerCall.Listener<EncodedMessage> openStream(
            ServerCall<EncodedMessage, EncodedMessage> call, Metadata headers) {
        Optional<Rejection> rejection = check(headers);
        if (rejection.isPresent()) {
            return reject(call, rejection.get().status());
        }
        GrpcPeer peer = peers.apply(IdentityMetadata.sender(headers).orElseThrow());
        if (peer == null) {
            return reject(call, Rejection.TOO_MANY_PEERS.status());
        }
        AcceptedStream accepted = new AcceptedStream(call, peer, context.identity());
        peer.streamOpened(accepted.stream());
        return accepted;
    }

    private ServerCall.Listener<EncodedMessage> receiveSnapshot(
            ServerCall<EncodedMessage, EncodedMessage> call, Metadata headers) {
        Optional<Rejection> rejection = check(headers);
        if (rejection.isPresent()) {
            return reject(call, rejection.get().status());
        }
        long sender = IdentityMetadata.sender(headers).orElseThrow();
        SnapshotReceiver receiver = new SnapshotReceiver(call, sender, context, snapshotThreads, incoming);
        if (!incoming.begin(sender, receiver)) {
            return reject(call, Status.RESOURCE_EXHAUSTED.withDescription("too many snapshots are being received"));
        }
        receiver.accept();
        return receiver;
    }

    private Optional<Rejection> check(Metadata headers) {
        if (context.filter().isClosed()) {
            return Optional.of(Rejection.STOPPED);
        }
        Optional<Rejection> rejection = context.identity().reject(headers);
        if (rejection.isEmpty() || rejection.get() == Rejection.RECEIVER_MISMATCH) {
            context.filter().connected(IdentityMetadata.sender(headers).orElseThrow());
        }
        if (rejection.isPresent()) {
            return rejection;
        }
        long sender = IdentityMetadata.sender(headers).orElseThrow();
        if (context.filter().isRemoved(sender)) {
            LOG.atWarn()
                    .addKeyValue("local-member-id", context.identity().memberId())
                    .addKeyValue("remote-peer-id-from", Long.toHexString(sender))
                    .addKeyValue("cluster-id", context.identity().clusterId())
                    .log("rejected stream from remote peer because it was removed");
            return Optional.of(Rejection.REMOVED);
        }
        return Optional.empty();
    }

    private ServerCall.Listener<EncodedMessage> reject(ServerCall<EncodedMessage, EncodedMessage> call, Status status) {
        call.close(status, context.identity().responseHeaders());
        return new ServerCall.Listener<>() {};
    }
}
