/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.logging.Logs;
import dev.quorate.raft.spi.IncomingSnapshots;
import dev.quorate.raft.spi.Message;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerTransportProvider.Answer;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.transport.peer.AbstractPeerTransport;
import dev.quorate.transport.peer.Nanos;
import dev.quorate.transport.peer.SnapshotSender;
import io.grpc.Server;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Client and server of the gRPC peer protocol. */
final class GrpcPeerTransport extends AbstractPeerTransport<GrpcPeer> {
    private static final Logger LOG = Logs.of(GrpcPeerTransport.class);
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long STOP_SECONDS_MAX = 5;

    private final PeerSettings settings;
    private final PeerObserver observer;
    private final IdentityMetadata identity;
    private final IncomingSnapshots incoming;
    private final List<Server> servers = new CopyOnWriteArrayList<>();
    private volatile @Nullable PeerContext context;
    private long lastTickNanos; // confined to the event loop

    GrpcPeerTransport(PeerSettings settings, PeerObserver observer, IncomingSnapshots incoming) {
        super(settings, FrameWriter.FRAMING);
        this.settings = settings;
        this.observer = observer;
        this.identity = new IdentityMetadata(settings.identity());
        this.incoming = incoming;
    }

    private PeerContext context() {
        return Objects.requireNonNull(context, "the peer transport is not started");
    }

    // ---------------------------------------------------------------- life cycle

    @Override
    protected void open(List<PeerUrl> urls) throws IOException {
        PeerEventLoop loop = new PeerEventLoop(filter().receiver()::failed);
        ChannelFactory channels = new ChannelFactory(
                loop,
                settings.tls(),
                settings.dialTimeoutNanos(),
                settings.sockets().localAddress());
        PeerContext opened = new PeerContext(loop, channels, identity, filter(), observer, settings);
        context = opened;
        PeerService service =
                new PeerService(opened, id -> findOrAdd(id, List::of), handlers(), snapshotThreads(), incoming);
        try {
            for (PeerUrl url : urls) {
                servers.add(PeerServer.listen(url, settings.tls(), opened, service));
            }
        } catch (IOException | RuntimeException e) {
            servers.forEach(Server::shutdownNow);
            servers.clear();
            channels.close();
            loop.close();
            throw e;
        }
        loop.execute(() -> {
            lastTickNanos = Nanos.now();
            loop.repeat(TICK_NANOS, this::tick);
        });
    }

    /** Returns the ports that the transport listens on, in the order of the URLs. */
    List<Integer> ports() {
        return servers.stream().map(Server::getPort).toList();
    }

    @Override
    protected void shutDown() {
        PeerEventLoop loop = context().loop();
        boolean onEventLoop = loop.isCurrentThread();
        servers.forEach(Server::shutdown);
        loop.execute(() -> stopPeers(incoming));
        if (!onEventLoop) {
            snapshotThreads().awaitEnd();
        }
        servers.forEach(Server::shutdownNow);
        if (!onEventLoop) {
            awaitServers();
        }
        context().channels().close();
        loop.close();
    }

    private void awaitServers() {
        try {
            for (Server server : servers) {
                if (!server.awaitTermination(STOP_SECONDS_MAX, TimeUnit.SECONDS)) {
                    LOG.warn("the peer port did not close");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    protected void execute(Runnable task) {
        context().loop().submit(task);
    }

    private void tick() {
        boolean paused =
                Nanos.since(lastTickNanos) > TICK_NANOS + settings.sockets().readTimeoutNanos() / 3;
        lastTickNanos = Nanos.now();
        incoming.abortSilent();
        for (GrpcPeer peer : peers()) {
            if (peer.isMember() || peer.isConnected()) {
                peer.tick(paused);
            } else {
                removeNonMember(peer);
            }
        }
    }

    // ---------------------------------------------------------------- peers

    @Override
    protected GrpcPeer newPeer(long id, List<PeerUrl> urls) {
        return new GrpcPeer(id, context());
    }

    @Override
    protected SnapshotSender newSnapshotSender(Message message, SnapshotState state, GrpcPeer peer) {
        return new GrpcSnapshotSender(message, state, peer, context());
    }

    @Override
    protected CompletionStage<Bytes> call(GrpcPeer peer, String name, Bytes request, long timeoutNanos) {
        return new CallClient(context().loop(), context().channels(), identity)
                .call(peer.callChannel(), peer.urls(), name, request, timeoutNanos)
                .thenApply(Answer::body);
    }
}
