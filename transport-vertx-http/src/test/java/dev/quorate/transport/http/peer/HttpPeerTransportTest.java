/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.contract.ConnectionContract;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

class HttpPeerTransportTest extends ConnectionContract {
    HttpPeerTransportTest() {
        super(new HttpPeerTransportProvider());
    }

    @Override
    protected boolean hasAllStreams(PeerTransport transport, long memberId) {
        return hasBothWriters(transport, memberId);
    }

    static boolean hasBothWriters(PeerTransport transport, long memberId) {
        HttpPeerTransport http = (HttpPeerTransport) transport;
        HttpPeer peer = Objects.requireNonNull(http.member(memberId));
        return CompletableFuture.supplyAsync(peer::hasBothWriters, http::execute)
                .join();
    }
}
