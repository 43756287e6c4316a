/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.PeerCallException;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransportProvider;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** A network in memory, which can be partitioned. Thread-safe. */
final class MemoryNetwork implements PeerTransportProvider {
    private final Map<String, MemoryPeers> listening = new ConcurrentHashMap<>();

    /** Addresses are connected if they are on the same side of each cut. */
    private final List<Set<String>> cuts = new CopyOnWriteArrayList<>();

    @Override
    public String name() {
        return "memory";
    }

    @Override
    public Peers open(PeerSettings settings, PeerObserver observer) {
        MemoryPeers peers = new MemoryPeers(this, settings);
        return new Peers(peers, peers);
    }

    @Override
    public CompletionStage<Answer> ask(
            String url, String name, Bytes request, @Nullable PeerTls tls, PeerSockets sockets, long timeoutNanos) {
        MemoryPeers peer = listening.get(url);
        return peer == null
                ? CompletableFuture.failedFuture(
                        new PeerCallException(PeerCallException.Reason.UNREACHABLE, "the member is stopped"))
                : peer.answer(name, request);
    }

    void isolate(Set<String> addresses) {
        cuts.add(Set.copyOf(addresses));
        listening.values().forEach(MemoryPeers::checkConnections);
    }

    void heal() {
        cuts.clear();
    }

    boolean connects(String one, String other) {
        return cuts.stream().allMatch(side -> side.contains(one) == side.contains(other));
    }

    void listen(String address, MemoryPeers peers) {
        listening.put(address, peers);
    }

    void close(String address, MemoryPeers peers) {
        listening.remove(address, peers);
        listening.values().forEach(MemoryPeers::checkConnections);
    }

    /** Returns the transport at an address, if it can be reached. */
    @Nullable
    MemoryPeers reach(String from, String to) {
        return connects(from, to) ? listening.get(to) : null;
    }
}
