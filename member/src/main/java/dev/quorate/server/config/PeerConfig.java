/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.config;

import java.util.List;
import org.apiguardian.api.API;

/**
 * Peer URLs and peer transport of a member. Immutable.
 *
 * @param listenUrls URLs to listen on for peers; without one, the member can only be a single-member cluster
 * @param advertiseUrls peer URLs to publish in the cluster
 * @param tls certificates for {@code https} URLs
 * @param transport name of the peer transport: {@code http}, the protocol of etcd, or {@code grpc}
 * @param sockets options of sockets
 */
@API(status = API.Status.STABLE)
public record PeerConfig(
        List<String> listenUrls, List<String> advertiseUrls, TlsConfig tls, String transport, SocketConfig sockets) {
    /** Defaults of etcd, without a URL to listen on. */
    public static final PeerConfig DEFAULTS =
            new PeerConfig(List.of(), List.of("http://localhost:2380"), TlsConfig.NONE, "http", SocketConfig.DEFAULTS);

    /** Copies the lists. */
    public PeerConfig {
        listenUrls = List.copyOf(listenUrls);
        advertiseUrls = List.copyOf(advertiseUrls);
    }

    /**
     * Returns a copy with another value of {@link #listenUrls}.
     *
     * @param value URLs to listen on for peers; without one, the member can only be a single-member cluster
     */
    public PeerConfig withListenUrls(List<String> value) {
        return new PeerConfig(value, advertiseUrls, tls, transport, sockets);
    }

    /**
     * Returns a copy with another value of {@link #advertiseUrls}.
     *
     * @param value peer URLs to publish in the cluster
     */
    public PeerConfig withAdvertiseUrls(List<String> value) {
        return new PeerConfig(listenUrls, value, tls, transport, sockets);
    }

    /**
     * Returns a copy with another value of {@link #tls}.
     *
     * @param value certificates for {@code https} URLs
     */
    public PeerConfig withTls(TlsConfig value) {
        return new PeerConfig(listenUrls, advertiseUrls, value, transport, sockets);
    }

    /**
     * Returns a copy with another value of {@link #transport}.
     *
     * @param value name of the peer transport: {@code http}, the protocol of etcd, or {@code grpc}
     */
    public PeerConfig withTransport(String value) {
        return new PeerConfig(listenUrls, advertiseUrls, tls, value, sockets);
    }

    /**
     * Returns a copy with another value of {@link #sockets}.
     *
     * @param value options of sockets
     */
    public PeerConfig withSockets(SocketConfig value) {
        return new PeerConfig(listenUrls, advertiseUrls, tls, transport, value);
    }
}
