/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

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

/** The transport {@code http}: etcd's own peer protocol. */
@API(status = API.Status.INTERNAL)
public final class HttpPeerTransportProvider extends AbstractPeerTransportProvider {
    /** Creates a provider. */
    public HttpPeerTransportProvider() {}

    @Override
    public String name() {
        return "http";
    }

    @Override
    protected AbstractPeerTransport<?> newTransport(
            PeerSettings settings, PeerObserver observer, IncomingSnapshots incoming) {
        return new HttpPeerTransport(settings, observer, incoming);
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
        PeerNetwork network = new PeerNetwork(tls, timeoutNanos, sockets, outcome::completeExceptionally);
        outcome.whenComplete((received, failure) -> network.close());
        return new CallClient(network, null).call(List.of(url), name, request, timeoutNanos);
    }
}
