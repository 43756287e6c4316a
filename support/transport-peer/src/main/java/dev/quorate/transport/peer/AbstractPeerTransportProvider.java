/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.PeerUrl;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apiguardian.api.API;
import org.jspecify.annotations.Nullable;

/**
 * Provider of a transport on sockets. Clients check that a certificate belongs to the host that they dialled. A context
 * can replace this check by an {@link javax.net.ssl.X509ExtendedTrustManager} of its own. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public abstract class AbstractPeerTransportProvider implements PeerTransportProvider {
    protected AbstractPeerTransportProvider() {}

    protected abstract AbstractPeerTransport<?> newTransport(
            PeerSettings settings, PeerObserver observer, IncomingSnapshots incoming);

    /**
     * Sends one request on an event loop of its own.
     *
     * @param outcome ends the event loop when it completes, and is failed by a failure of that loop
     */
    protected abstract CompletionStage<Answer> call(
            PeerUrl url,
            String name,
            Bytes request,
            @Nullable PeerTls tls,
            PeerSockets sockets,
            long timeoutNanos,
            CompletableFuture<?> outcome);

    @Override
    public final boolean listensOnSockets() {
        return true;
    }

    @Override
    public final Peers open(PeerSettings settings, PeerObserver observer) {
        var transport = newTransport(settings, observer, new IncomingSnapshots(Nanos::now, settings.sockets()));
        return new Peers(transport, transport);
    }

    @Override
    public final CompletionStage<Answer> ask(
            String url, String name, Bytes request, @Nullable PeerTls tls, PeerSockets sockets, long timeoutNanos) {
        PeerUrl parsed;
        try {
            parsed = PeerUrl.of(url);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(e);
        }
        CompletableFuture<Answer> answer = new CompletableFuture<>();
        var _ = call(parsed, name, request, tls, sockets, timeoutNanos, answer)
                .handle((received, failure) ->
                        failure == null ? answer.complete(received) : answer.completeExceptionally(failure));
        return answer;
    }
}
