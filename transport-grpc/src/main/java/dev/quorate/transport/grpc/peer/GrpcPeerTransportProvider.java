/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.Nanos;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * The transport {@code grpc}: bidirectional streams between members of Quorate. Members of etcd do not support it.
 *
 * <p>Clients check that a certificate belongs to the host that they dialled. A context can replace this check by an
 * {@link javax.net.ssl.X509ExtendedTrustManager} of its own. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class GrpcPeerTransportProvider implements PeerTransportProvider {
    /** Creates a provider. */
    public GrpcPeerTransportProvider() {}

    @Override
    public boolean listensOnSockets() {
        return true;
    }

    @Override
    public String name() {
        return "grpc";
    }

    @Override
    public Peers open(PeerSettings settings, PeerObserver observer) {
        GrpcPeerTransport transport =
                new GrpcPeerTransport(settings, observer, new IncomingSnapshots(Nanos::now, settings.sockets()));
        return new Peers(transport, transport);
    }

    @Override
    public CompletionStage<Answer> ask(
            String url, String name, Bytes request, @Nullable PeerTls tls, PeerSockets sockets, long timeoutNanos) {
        List<PeerUrl> urls;
        try {
            urls = List.of(PeerUrl.of(url));
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(e);
        }
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        PeerEventLoop loop = new PeerEventLoop(answer::completeExceptionally);
        ChannelFactory channels = new ChannelFactory(loop, tls, timeoutNanos, sockets.localAddress());
        CallChannel callChannel = new CallChannel(channels);
        answer.whenComplete((received, failure) -> loop.execute(() -> {
            callChannel.close();
            channels.close();
            loop.close();
        }));
        loop.execute(() -> new CallClient(loop, channels, null)
                .call(callChannel, urls, name, request, timeoutNanos)
                .whenComplete((received, failure) -> {
                    if (failure == null) {
                        answer.complete(received);
                    } else {
                        answer.completeExceptionally(failure);
                    }
                }));
        return answer;
    }
}
