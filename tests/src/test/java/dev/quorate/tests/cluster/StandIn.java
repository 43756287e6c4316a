/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.cluster;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.platform.Adapters;
import dev.quorate.raft.spi.PeerCallNames;
import dev.quorate.raft.spi.PeerCalls;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTls;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerTransportProvider;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * A real peer transport whose member answers that it is new, but never joins its cluster. It sends no Raft message and
 * tells no version, so its peers do not take the member for started.
 */
final class StandIn implements PeerTransportProvider {
    private final PeerTransportProvider real;

    StandIn(String transport) {
        real = Adapters.INSTALLED
                .all(PeerTransportProvider.class)
                .filter(provider -> provider.name().equals(transport))
                .findFirst()
                .orElseThrow();
    }

    @Override
    public String name() {
        return "stand-in";
    }

    @Override
    public Peers open(PeerSettings settings, PeerObserver observer) {
        Peers peers = real.open(settings, observer);
        InvocationHandler filter = (proxy, method, arguments) ->
                method.getName().equals("handle") && arguments[0].equals(PeerCallNames.VERSION)
                        ? null
                        : method.invoke(peers.calls(), arguments);
        InvocationHandler mute = (proxy, method, arguments) ->
                method.getName().equals("send") ? null : method.invoke(peers.transport(), arguments);
        return new Peers(proxy(PeerTransport.class, mute), proxy(PeerCalls.class, filter));
    }

    private static <T> T proxy(Class<T> port, InvocationHandler handler) {
        return port.cast(Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, handler));
    }

    @Override
    public CompletionStage<Answer> ask(
            String url, String name, Bytes request, @Nullable PeerTls tls, PeerSockets sockets, long timeoutNanos) {
        return real.ask(url, name, request, tls, sockets, timeoutNanos);
    }
}
