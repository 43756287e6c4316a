/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.TcpKeepAlive;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.http.tls.TlsOptions;
import dev.quorate.transport.peer.AbstractPeerTransport;
import dev.quorate.transport.peer.ConnectionSslContext;
import dev.quorate.transport.peer.SnapshotSender;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Client and server of etcd's peer protocol.
 *
 * <p>Source: etcd v3.7.1, {@code rafthttp/transport.go}.
 */
final class HttpPeerTransport extends AbstractPeerTransport<HttpPeer> implements PeerRegistry {
    private static final Logger LOG = Logs.of(HttpPeerTransport.class);
    private static final int START_SECONDS_MAX = Integer.MAX_VALUE; // only the caller limits a start
    private static final int STOP_SECONDS_MAX = 5;
    private static final long TICK_MILLIS = 500;

    private static final int HEADER_BYTES_MAX = 1 << 20;
    private static final int CHUNK_BYTES_MAX = 128 << 10;

    private final PeerSettings settings;
    private final PeerObserver observer;
    private final IdentityHeaders identity;
    private final IncomingSnapshots incoming;
    private final List<HttpServer> servers = new CopyOnWriteArrayList<>();
    private volatile @Nullable PeerContext context;

    HttpPeerTransport(PeerSettings settings, PeerObserver observer, IncomingSnapshots incoming) {
        super(settings, StreamEncoder.FRAMING);
        this.settings = settings;
        this.observer = observer;
        this.identity = new IdentityHeaders(settings.identity());
        this.incoming = incoming;
    }

    private PeerContext context() {
        return Objects.requireNonNull(context, "the peer transport is not started");
    }

    // ---------------------------------------------------------------- life cycle

    @Override
    protected void open(List<PeerUrl> urls) throws IOException {
        PeerNetwork network =
                new PeerNetwork(settings.tls(), settings.dialTimeoutNanos(), settings.sockets(), this::failed);
        PeerContext opened = new PeerContext(network, identity, filter(), observer);
        context = opened;
        PeerServer server =
                new PeerServer(opened, settings.messageBytesMax(), this, handlers(), snapshotThreads(), incoming);
        try {
            for (PeerUrl url : urls) {
                servers.add(listen(network, server, url));
            }
        } catch (IOException e) {
            servers.clear();
            network.close();
            throw e;
        }
        network.execute(() -> network.vertx().setPeriodic(TICK_MILLIS, fired -> tick()));
    }

    private HttpServer listen(PeerNetwork network, PeerServer server, PeerUrl url) throws IOException {
        HttpServerOptions options = new HttpServerOptions()
                .setTcpNoDelay(true)
                .setTcpKeepAlive(true)
                .setMaxInitialLineLength(HEADER_BYTES_MAX)
                .setMaxHeaderSize(HEADER_BYTES_MAX)
                .setMaxChunkSize(CHUNK_BYTES_MAX)
                // Streams carry heartbeats. The longest silence is the last sync of a snapshot.
                .setIdleTimeout(PeerNetwork.millis(settings.sockets().atLeast(SnapshotSender.RESPONSE_NANOS)))
                .setIdleTimeoutUnit(TimeUnit.MILLISECONDS)
                .setReusePort(settings.sockets().reusePort())
                .setHttp2ClearTextEnabled(false);
        options.setTcpKeepAliveIdleSeconds(TcpKeepAlive.SECONDS).setTcpKeepAliveIntervalSeconds(TcpKeepAlive.SECONDS);
        PeerTls tls = settings.tls();
        if (url.tls() && tls != null) {
            new TlsOptions(tls.server(), tls.clientAuth(), tls.versions(), tls.cipherSuites()).enable(options, "peer");
        }
        SocketAddress address = PeerNetwork.listenAddress(url);
        Future<HttpServer> bound = Future.future(promise -> network.execute(() -> network.vertx()
                .createHttpServer(options)
                .connectionHandler(PeerNetwork::ignoreFailure)
                .exceptionHandler(failure -> LOG.atDebug()
                        .addKeyValue("error", ConnectionSslContext.reasonOf(failure))
                        .log("peer connection failed"))
                .requestHandler(server::serve)
                .listen(address)
                .onComplete(promise)));
        return await(bound, START_SECONDS_MAX, "cannot listen on " + url);
    }

    private static <T> T await(Future<T> future, int secondsMax, String what) throws IOException {
        try {
            return future.toCompletionStage().toCompletableFuture().get(secondsMax, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
            throw new IOException(what + ": " + cause.getMessage(), cause);
        } catch (TimeoutException e) {
            throw new IOException(what + ": timed out after " + secondsMax + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(what + ": interrupted", e);
        }
    }

    @Override
    protected void shutDown() {
        PeerNetwork network = context().network();
        boolean onEventLoop =
                Vertx.currentContext() != null && Vertx.currentContext().owner().equals(network.vertx());
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        network.closePorts(() -> Future.join(
                        servers.stream().map(HttpServer::close).toList())
                .onComplete(closed -> {
                    stopPeers(incoming);
                    network.close().onComplete(ended -> stopped.complete(null));
                }));
        if (onEventLoop) {
            return; // waiting here would block the tasks above
        }
        try {
            await(Future.fromCompletionStage(stopped), STOP_SECONDS_MAX, "cannot stop the peer transport");
        } catch (IOException e) {
            LOG.atWarn().addKeyValue("error", e.getMessage()).log("the peer transport did not stop");
        }
        snapshotThreads().awaitEnd();
    }

    /** Called with exceptions that the event loop has caught. The state of connections may be inconsistent. */
    private void failed(Throwable cause) {
        if (filter().isClosed()) {
            LOG.debug("task failed after the peer transport was closed", cause);
        } else {
            LOG.error("the event loop of the peer transport has failed", cause);
            filter().receiver().failed(cause);
        }
    }

    @Override
    protected void execute(Runnable task) {
        context().network().execute(task);
    }

    private void tick() {
        incoming.abortSilent();
        peers().forEach(HttpPeer::tick);
    }

    // ---------------------------------------------------------------- peers

    @Override
    protected HttpPeer newPeer(long id, List<PeerUrl> urls) {
        return new HttpPeer(id, urls, context());
    }

    @Override
    public void introduce(long id, String urls) {
        try {
            findOrAdd(id, () -> PeerUrl.all(List.of(urls.split(","))));
        } catch (IllegalArgumentException e) {
            LOG.atWarn()
                    .addKeyValue("remote-peer-id", Long.toHexString(id))
                    .addKeyValue("error", e.getMessage())
                    .log("remote peer has sent a malformed URL");
        }
    }

    @Override
    protected SnapshotSender newSnapshotSender(Message message, SnapshotState state, HttpPeer peer) {
        return new HttpSnapshotSender(message, state, peer, context());
    }

    @Override
    protected CompletionStage<Bytes> call(HttpPeer peer, String name, Bytes request, long timeoutNanos) {
        return new CallClient(context().network(), identity)
                .call(peer.urls(), name, request, timeoutNanos)
                .thenApply(Answer::body);
    }
}
