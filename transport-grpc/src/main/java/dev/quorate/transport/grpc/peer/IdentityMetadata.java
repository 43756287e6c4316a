/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.grpc.peer;

import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.transport.peer.LocalIdentity;
import io.grpc.Metadata;
import java.util.Optional;

/** gRPC metadata that identify a member: the same fields as the headers of etcd's peer protocol. Immutable. */
final class IdentityMetadata extends LocalIdentity {
    static final Metadata.Key<String> FROM = key("x-server-from");
    static final Metadata.Key<String> TO = key("x-raft-to");
    static final Metadata.Key<String> CLUSTER = key("x-etcd-cluster-id");
    static final Metadata.Key<String> VERSION = key("x-server-version");
    static final Metadata.Key<String> MIN_CLUSTER_VERSION = key("x-min-cluster-version");

    IdentityMetadata(PeerIdentity identity) {
        super(identity);
    }

    private static Metadata.Key<String> key(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    /** Returns the headers of a stream or a snapshot to another member. */
    Metadata requestHeaders(long memberId) {
        Metadata headers = responseHeaders();
        headers.put(FROM, memberId());
        headers.put(TO, Long.toHexString(memberId));
        headers.put(MIN_CLUSTER_VERSION, minClusterVersion());
        return headers;
    }

    /** Returns the headers of a call, and of all responses. */
    Metadata responseHeaders() {
        Metadata headers = new Metadata();
        headers.put(VERSION, version());
        headers.put(CLUSTER, clusterId());
        return headers;
    }

    /** Checks the headers of a stream or a snapshot. */
    Optional<Rejection> reject(Metadata headers) {
        Remote remote = new Remote(
                headers.get(FROM), headers.get(CLUSTER), headers.get(VERSION), headers.get(MIN_CLUSTER_VERSION));
        Optional<String> mismatch = reject(remote);
        if (mismatch.isPresent()) {
            return mismatch.map(text ->
                    text.equals(INCOMPATIBLE_VERSION) ? Rejection.INCOMPATIBLE_VERSION : Rejection.CLUSTER_MISMATCH);
        }
        if (sender(headers).isEmpty()) {
            return Optional.of(Rejection.NO_SENDER);
        }
        if (!memberId().equals(headers.get(TO))) {
            if (!memberId().equals(remote.memberId())) { // until it has caught up, a member dials its predecessor
                warn("ignored streaming request; ID mismatch", remote);
            }
            return Optional.of(Rejection.RECEIVER_MISMATCH);
        }
        return Optional.empty();
    }

    /** Returns the id of the member that has sent the headers. */
    static Optional<Long> sender(Metadata headers) {
        return parseId(headers.get(FROM));
    }
}
