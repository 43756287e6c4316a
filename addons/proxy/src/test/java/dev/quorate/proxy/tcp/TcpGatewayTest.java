/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.proxy.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.discovery.ServiceEndpoint;
import dev.quorate.raft.spi.contract.FreePort;
import dev.quorate.raft.spi.contract.KeepAliveTimers;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class TcpGatewayTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int TIMEOUT_MILLIS = 20_000;

    private static ServerSocket listen() throws IOException {
        ServerSocket server = new ServerSocket(0, 10, LOOPBACK);
        server.setSoTimeout(TIMEOUT_MILLIS);
        return server;
    }

    private static Socket withTimeout(Socket socket) throws IOException {
        socket.setSoTimeout(TIMEOUT_MILLIS);
        return socket;
    }

    private static ServiceEndpoint endpoint(int port) {
        return new ServiceEndpoint("http", LOOPBACK.getHostAddress(), port, 0, 0);
    }

    @Test
    void forwardsBytesInBothDirectionsAndSkipsDeadEndpoints() throws IOException {
        InetSocketAddress address = new InetSocketAddress(LOOPBACK, FreePort.next());
        byte[] request = new byte[3_000_000];
        new Random(1).nextBytes(request);
        try (ServerSocket member = listen();
                TcpGateway gateway = TcpGateway.start(
                        address,
                        List.of(endpoint(FreePort.next()), endpoint(member.getLocalPort())),
                        Duration.ofMinutes(1),
                        new Random(1));
                Socket client = withTimeout(new Socket(address.getAddress(), address.getPort()));
                Socket accepted = withTimeout(member.accept())) {
            assertThat(gateway).isNotNull();
            Thread sender = new Thread(
                    () -> {
                        try {
                            client.getOutputStream().write(request);
                        } catch (IOException e) {
                            throw new IllegalStateException(e);
                        }
                    },
                    "client");
            sender.start();
            assertThat(accepted.getInputStream().readNBytes(request.length)).isEqualTo(request);
            accepted.getOutputStream().write(new byte[] {1, 2, 3});
            accepted.shutdownOutput();
            assertThat(client.getInputStream().readAllBytes()).containsExactly(1, 2, 3);
        }
    }

    @Test
    @Timeout(60)
    @EnabledOnOs(OS.LINUX)
    @Tag("slow")
    void triesAllAddressesOfANameAndEnablesKeepAlive() throws IOException {
        InetSocketAddress address = new InetSocketAddress(LOOPBACK, FreePort.next());
        InetAddress[] addresses = {InetAddress.getByAddress(new byte[] {127, 0, 0, 2}), LOOPBACK};
        try (ServerSocket member = listen();
                TcpGateway gateway = TcpGateway.start(
                        address,
                        List.of(new ServiceEndpoint("http", "member.test", member.getLocalPort(), 0, 0)),
                        Duration.ofMinutes(1),
                        new Random(1),
                        new Dialer(host -> addresses, Duration.ofSeconds(30)));
                Socket client = withTimeout(new Socket(address.getAddress(), address.getPort()))) {
            assertThat(gateway).isNotNull();
            try (Socket accepted = member.accept()) {
                accepted.getOutputStream().write(7);

                assertThat(client.getInputStream().read()).isEqualTo(7);
                KeepAliveTimers.assertAccepted(address.getPort());
                KeepAliveTimers.assertDialled(member.getLocalPort());
            }
        }
    }

    @Test
    void closesConnectionsIfNoEndpointCanBeReached() throws IOException {
        InetSocketAddress address = new InetSocketAddress(LOOPBACK, FreePort.next());
        try (TcpGateway gateway = TcpGateway.start(
                        address, List.of(endpoint(FreePort.next())), Duration.ofMinutes(1), new Random(1));
                Socket client = withTimeout(new Socket(address.getAddress(), address.getPort()))) {
            assertThat(gateway).isNotNull();
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }
}
