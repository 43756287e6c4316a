/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.AbstractPeerTransport;
import dev.quorate.transport.peer.AbstractPeerTransportProvider;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/** The transport {@code grpc}: bidirectional streams between members of Quorate. Members of etcd do not support it. */
@API(status = API.Status.INTERNAL)
public final class GrpcPeerTransportProvider extends AbstractPeerTransportProvider {
    /** Creates a provider. */
    public GrpcPeerTransportProvider() {}

    @Override
    public String name() {
        return "grpc";
    }

    @Override
    protected AbstractPeerTransport<?> newTransport(
            PeerSettings settings, PeerObserver observer, IncomingSnapshots incoming) {
        return new GrpcPeerTransport(settings, observer, incoming);
    }

    @Override
    protected CompletionStage<Answer> call(
            PeerUrl url,
            String name,
            Bytes request,
            @Nullable PeerTls tls,
            PeerSockets sockets,
            long timeoutNanos,
            CompletableFuture<?> outcome) {
        PeerEventLoop loop = new PeerEventLoop(outcome::completeExceptionally);
        ChannelFactory channels = new ChannelFactory(loop, tls, timeoutNanos, sockets.localAddress());
        CallChannel callChannel = new CallChannel(channels);
        outcome.whenComplete((received, failure) -> loop.execute(() -> {
            callChannel.close();
            channels.close();
            loop.close();
        }));
        return new CallClient(loop, channels, null).call(callChannel, List.of(url), name, request, timeoutNanos);
    }
}
