/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.raft.start;

import dev.quorate.api.model.EtcdVersion;
import dev.quorate.api.platform.Adapters;
import dev.quorate.logging.Logs;
import dev.quorate.member.app.Member;
import dev.quorate.member.runtime.StartWaits;
import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.server.boot.BootException;
import dev.quorate.server.config.FeatureGate;
import dev.quorate.server.config.Flags;
import dev.quorate.server.config.MemberConfig;
import dev.quorate.server.startup.ReservedPorts;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reserves the peer ports of a member, and opens its peer transport on them. */
final class PeerSetup {
    /** Lowest cluster version that this member can join. */
    private static final String MIN_CLUSTER_VERSION = "3.0.0";

    private final MemberConfig config;
    private final ReservedPorts ports;
    private final @Nullable PeerTransportProvider provider;

    PeerSetup(MemberConfig config, Adapters adapters, ReservedPorts ports) {
        this.config = config;
        this.ports = ports;
        provider = config.get(Flags.LISTEN_PEER_URLS).isEmpty()
                ? null
                : named(config.get(Flags.PEER_TRANSPORT), adapters).orElse(null);
        if (config.isEnabled(FeatureGate.SET_MEMBER_LOCAL_ADDR)
                && config.localAddress().isEmpty()) {
            Logs.of(PeerSetup.class)
                    .warn("unable to set a member local address due to lack of suitable local addresses"
                            + " in --initial-advertise-peer-urls");
        }
    }

    boolean hasTransport() {
        return provider != null;
    }

    void reservePorts() {
        if (provider != null && provider.listensOnSockets()) {
            ports.reserve(config.get(Flags.LISTEN_PEER_URLS));
        }
    }

    RemoteMembers remoteMembers(@Nullable PeerTls tls, StartWaits waits) {
        long requestNanos = TimeUnit.MILLISECONDS.toNanos(config.requestTimeoutMillis());
        return new RemoteMembers(provider, tls, sockets(), requestNanos, waits);
    }

    /** Opens a transport that does not listen yet. The caller closes it. */
    Peers open(ClusterBootstrap.Identity identity, @Nullable PeerTls tls, PeerObserver observer) {
        ReservedPorts.removeStaleSockets(config.get(Flags.LISTEN_PEER_URLS));
        if (provider == null) {
            return Member.noPeers();
        }
        return provider.open(
                new PeerSettings(
                        new PeerIdentity(
                                identity.memberId(),
                                identity.clusterId(),
                                config.get(Flags.INITIAL_ADVERTISE_PEER_URLS),
                                EtcdVersion.SERVER,
                                MIN_CLUSTER_VERSION),
                        config.get(Flags.LISTEN_PEER_URLS),
                        tls,
                        TimeUnit.MILLISECONDS.toNanos(1_000 + config.get(Flags.ELECTION_TIMEOUT)),
                        config.get(Flags.MAX_REQUEST_BYTES),
                        sockets()),
                observer);
    }

    /** As in etcd, no timeout is below its default, because the other members send heartbeats for that. */
    private PeerSockets sockets() {
        return new PeerSockets(
                config.get(Flags.SOCKET_REUSE_PORT),
                Math.max(
                        PeerSockets.DEFAULTS.readTimeoutNanos(),
                        config.get(Flags.RAFT_READ_TIMEOUT).toNanos()),
                Math.max(
                        PeerSockets.DEFAULTS.writeTimeoutNanos(),
                        config.get(Flags.RAFT_WRITE_TIMEOUT).toNanos()),
                config.localAddress());
    }

    /**
     * Finds a peer transport by name.
     *
     * @return the provider; empty if the class path has no peer transport, which allows only a single-member cluster
     * @throws BootException if there are peer transports, but none with this name
     */
    private static Optional<PeerTransportProvider> named(String name, Adapters adapters) {
        Optional<PeerTransportProvider> found = adapters.all(PeerTransportProvider.class)
                .filter(provider -> provider.name().equals(name))
                .findFirst();
        if (found.isEmpty() && adapters.first(PeerTransportProvider.class).isPresent()) {
            throw new BootException("peer transport " + name + " is not known; there are: "
                    + adapters.all(PeerTransportProvider.class)
                            .map(PeerTransportProvider::name)
                            .sorted()
                            .collect(Collectors.joining(", "))
                    + remedy(name));
        }
        return found;
    }

    /** Returns the end of a message that names the artifact of a transport; empty if it is not one of Quorate. */
    static String remedy(String name) {
        return switch (name) {
            case "http" -> "; add quorate-transport-vertx-http to the class path";
            case "grpc" -> "; add quorate-transport-grpc to the class path";
            default -> "";
        };
    }
}
