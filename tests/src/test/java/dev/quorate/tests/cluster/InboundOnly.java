/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Adapters;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider;
import dev.quorate.tests.harness.Ports;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A real peer transport that accepts connections, but dials a closed port in place of its peers. */
final class InboundOnly implements PeerTransportProvider {
    private final String closed = "http://127.0.0.1:" + Ports.next();
    private final PeerTransportProvider real;

    InboundOnly(String transport) {
        real = Adapters.INSTALLED
                .all(PeerTransportProvider.class)
                .filter(provider -> provider.name().equals(transport))
                .findFirst()
                .orElseThrow();
    }

    @Override
    public String name() {
        return "inbound-only";
    }

    @Override
    public Peers open(PeerSettings settings, PeerObserver observer) {
        Peers peers = real.open(settings, observer);
        InvocationHandler redirect = (proxy, method, arguments) -> {
            if (method.getName().equals("addPeer")) {
                arguments[1] = List.of(closed);
            }
            return method.invoke(peers.transport(), arguments);
        };
        Class<?>[] port = {PeerTransport.class};
        return new Peers(
                (PeerTransport) Proxy.newProxyInstance(PeerTransport.class.getClassLoader(), port, redirect),
                peers.calls());
    }

    @Override
    public CompletionStage<Answer> ask(
            String url, String name, Bytes request, @Nullable PeerTls tls, PeerSockets sockets, long timeoutNanos) {
        return real.ask(closed, name, request, tls, sockets, timeoutNanos);
    }
}
