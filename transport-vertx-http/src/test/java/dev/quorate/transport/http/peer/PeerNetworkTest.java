/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.transport.http.peer;

import static dev.quorate.raft.spi.contract.TlsConnectionContract.assumeIpv6;
import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.raft.spi.PeerSockets;
import dev.quorate.raft.spi.PeerUrl;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.raft.spi.contract.KeepAliveTimers;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Timeout(60)
class PeerNetworkTest {
    @Test
    @Tag("slow")
    @EnabledOnOs(OS.LINUX) // has more than one loopback address
    void triesAllAddressesOfANameAndEnablesKeepAlive() throws Exception {
        InetAddress[] addresses = {InetAddress.getLoopbackAddress(), InetAddress.getByAddress(new byte[] {127, 0, 0, 2})
        };
        PeerNetwork network = new PeerNetwork(
                null, TimeUnit.SECONDS.toNanos(20), PeerSockets.DEFAULTS, failure -> {}, host -> addresses);
        try (ServerSocket member = new ServerSocket(FreePort.next(), 10, addresses[1])) {
            PeerUrl url = PeerUrl.of("http://localhost:" + member.getLocalPort());
            Promise<HttpClientRequest> opened = Promise.promise();

            network.execute(() -> network.request(network.requests(), url, HttpMethod.GET, "/")
                    .onComplete(opened));

            HttpClientRequest request =
                    opened.future().toCompletionStage().toCompletableFuture().get();
            assertThat(request.connection().remoteAddress().hostAddress()).isEqualTo("127.0.0.2");
            KeepAliveTimers.assertDialled(member.getLocalPort());
        } finally {
            network.close();
        }
    }

    @Test
    @Tag("slow")
    @EnabledOnOs(OS.LINUX) // has more than one loopback address
    void followsANameToItsNewAddress() throws Exception {
        AtomicReference<String> address = new AtomicReference<>();
        PeerNetwork network = new PeerNetwork(
                null, TimeUnit.SECONDS.toNanos(20), PeerSockets.DEFAULTS, failure -> {}, host -> new InetAddress[] {
                    InetAddress.getByAddress(
                            host, InetAddress.getByName(address.get()).getAddress())
                });
        PeerUrl url = PeerUrl.of("http://localhost:" + FreePort.next());
        try {
            for (String host : List.of("127.0.0.1", "127.0.0.2")) {
                address.set(host);
                try (ServerSocket member = new ServerSocket(url.port(), 10, InetAddress.getByName(host))) {
                    // A slow lookup leaves the first attempt with the previous address.
                    Promise<HttpClientRequest> opened = Promise.promise();
                    network.execute(() -> network.request(network.requests(), url, HttpMethod.GET, "/")
                            .recover(failure -> network.request(network.requests(), url, HttpMethod.GET, "/"))
                            .onComplete(opened));

                    HttpClientRequest request = opened.future().await();
                    assertThat(request.connection().remoteAddress().hostAddress())
                            .isEqualTo(member.getInetAddress().getHostAddress());
                }
            }
        } finally {
            network.close();
        }
    }

    @Test
    void connectsToANameThatHasOnlyAnIpv6Address() throws Exception {
        assumeIpv6();
        InetAddress[] addresses = InetAddress.getAllByName("::1");
        PeerNetwork network = new PeerNetwork(
                null, TimeUnit.SECONDS.toNanos(20), PeerSockets.DEFAULTS, failure -> {}, host -> addresses);
        try (ServerSocket member = new ServerSocket(0, 10, addresses[0])) {
            PeerUrl url = PeerUrl.of("http://member:" + member.getLocalPort());
            Promise<HttpClientRequest> opened = Promise.promise();
            network.execute(() -> network.request(network.requests(), url, HttpMethod.GET, "/")
                    .onComplete(opened));

            assertThat(opened.future().await().connection().remoteAddress().hostAddress())
                    .isEqualTo(addresses[0].getHostAddress());
        } finally {
            network.close();
        }
    }

    @Test
    void logsNothingWhenARequestIsResetBeforeItsEnd() throws Exception {
        Logger vertx = Logger.getLogger("io.vertx"); // used because SLF4J has no provider here
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        StreamHandler handler = new StreamHandler(log, new SimpleFormatter());
        vertx.addHandler(handler);
        PeerNetwork network = new PeerNetwork(
                null, TimeUnit.SECONDS.toNanos(20), PeerSockets.DEFAULTS, failure -> {}, InetAddress::getAllByName);
        try (ServerSocket member = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            PeerUrl url = PeerUrl.of("http://127.0.0.1:" + member.getLocalPort());
            Promise<Void> reset = Promise.promise();

            network.execute(() -> network.request(network.requests(), url, HttpMethod.GET, "/")
                    .compose(HttpClientRequest::reset)
                    .onComplete(reset));

            reset.future().toCompletionStage().toCompletableFuture().get();
        } finally {
            network.close();
            vertx.removeHandler(handler);
            handler.close();
        }
        assertThat(log.toString(StandardCharsets.UTF_8)).doesNotContain("reset");
    }
}
