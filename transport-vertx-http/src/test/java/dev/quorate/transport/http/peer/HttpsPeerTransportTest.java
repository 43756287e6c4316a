/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.contract.TlsConnectionContract;

class HttpsPeerTransportTest extends TlsConnectionContract {
    HttpsPeerTransportTest() {
        super(new HttpPeerTransportProvider(), "vert.x-eventloop");
    }

    @Override
    protected boolean hasAllStreams(PeerTransport transport, long memberId) {
        return HttpPeerTransportTest.hasBothWriters(transport, memberId);
    }
}
