/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import dev.quorate.raft.spi.PeerIdentity;
import dev.quorate.raft.spi.PeerObserver;
import dev.quorate.raft.spi.PeerSettings;
import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerTransport;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.raft.spi.contract.Recorder;
import dev.quorate.raft.spi.contract.TlsConnectionContract;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HttpsPeerTransportTest extends TlsConnectionContract {
    HttpsPeerTransportTest() {
        super(new HttpPeerTransportProvider(), "vert.x-eventloop");
    }

    @Override
    protected boolean hasAllStreams(PeerTransport transport, long memberId) {
        return HttpPeerTransportTest.hasBothWriters(transport, memberId);
    }

    /** A proxy in front of a member may accept connections before the member listens, and then leave them open. */
    @Test
    void replacesHungConnectionsWhenTheOtherMemberDials() throws IOException {
        int latePort = FreePort.next();
        String earlyUrl = freeAddress();
        String lateUrl = "https://127.0.0.1:" + latePort;
        List<Socket> hung = new ArrayList<>();
        try (PeerTransport early = withoutTimeouts(1, earlyUrl);
                PeerTransport late = withoutTimeouts(2, lateUrl)) {
            early.addPeer(2, List.of(lateUrl));
            late.addPeer(1, List.of(earlyUrl));
            try (ServerSocket proxy = new ServerSocket(latePort, 10, InetAddress.getLoopbackAddress())) {
                proxy.setSoTimeout(60_000);
                early.start(new Recorder());
                hung.add(proxy.accept());
                hung.add(proxy.accept()); // one of the two may be a probe
                early.addPeer(2, List.of(lateUrl)); // as when the log entry that adds it is applied
                hasAllStreams(early, 2); // waits for the event loop
            }
            late.start(new Recorder());

            await("both streams of the early member", () -> hasAllStreams(late, 1));
        } finally {
            for (Socket socket : hung) {
                socket.close();
            }
        }
    }

    /** A suspended member accepts connections, but completes no handshake. */
    @Test
    void closesWhileHandshakesOutlastTheirRequests() throws IOException {
        PeerNetwork network =
                new PeerNetwork(tls(), TimeUnit.MILLISECONDS.toNanos(100), PeerSockets.DEFAULTS, failure -> {});
        try (ServerSocket suspended = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            PeerUrl url = PeerUrl.of("https://127.0.0.1:" + suspended.getLocalPort());
            for (HttpClient client : List.of(network.streams(), network.requests())) {
                Promise<HttpClientRequest> request = Promise.promise();
                RequestOptions withoutTimeout = new RequestOptions()
                        .setServer(SocketAddress.inetSocketAddress(url.port(), url.host()))
                        .setHost(url.host())
                        .setPort(url.port())
                        .setSsl(true);
                network.execute(() -> {
                    client.request(withoutTimeout); // keeps the pool open, as overlapping requests do
                    network.request(client, url, HttpMethod.GET, "/").onComplete(request);
                });
                await("timeout of the request", request.future()::failed);
            }

            await("end of the event loop", network.close()::succeeded);
        }
    }

    private PeerTransport withoutTimeouts(long id, String url) {
        long hour = TimeUnit.HOURS.toNanos(1);
        PeerIdentity identity = new PeerIdentity(id, 7, List.of(url), "3.7.1", "3.0.0");
        PeerSockets sockets = new PeerSockets(false, hour, hour, "");
        return open(new PeerSettings(identity, List.of(url), tls(), hour, 1 << 20, sockets), PeerObserver.NONE)
                .transport();
    }
}
