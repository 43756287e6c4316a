/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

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
 * The transport {@code http}: etcd's own peer protocol.
 *
 * <p>Clients check that a certificate belongs to the host that they dialled. A context can replace this check by an
 * {@link javax.net.ssl.X509ExtendedTrustManager} of its own. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public final class HttpPeerTransportProvider implements PeerTransportProvider {
    /** Creates a provider. */
    public HttpPeerTransportProvider() {}

    @Override
    public boolean listensOnSockets() {
        return true;
    }

    @Override
    public String name() {
        return "http";
    }

    @Override
    public Peers open(PeerSettings settings, PeerObserver observer) {
        HttpPeerTransport transport =
                new HttpPeerTransport(settings, observer, new IncomingSnapshots(Nanos::now, settings.sockets()));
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
        PeerNetwork network = new PeerNetwork(tls, timeoutNanos, sockets, answer::completeExceptionally);
        new CallClient(network, null).call(urls, name, request, timeoutNanos).whenComplete((received, failure) -> {
            if (failure == null) {
                answer.complete(received);
            } else {
                answer.completeExceptionally(failure);
            }
        });
        answer.whenComplete((received, failure) -> network.close());
        return answer;
    }
}
