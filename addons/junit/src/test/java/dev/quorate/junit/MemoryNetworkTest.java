/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerTransportProvider.Peers;
import dev.quorate.raft.spi.contract.PeerTransportContract;

class MemoryNetworkTest extends PeerTransportContract {
    private final MemoryNetwork network = new MemoryNetwork();
    private int addresses;

    @Override
    protected Peers open(PeerSettings settings, PeerObserver observer) {
        return network.open(settings, observer);
    }

    @Override
    protected String freeAddress() {
        return "memory://" + addresses++;
    }
}
