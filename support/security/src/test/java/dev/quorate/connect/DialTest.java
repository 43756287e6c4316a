/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import jdk.net.ExtendedSocketOptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Timeout(60)
@EnabledOnOs(OS.LINUX) // has more than one loopback address
@Tag("slow")
class DialTest {
    @Test
    void triesAllAddressesAndEnablesKeepAlive() throws IOException {
        InetAddress refusing = InetAddress.getByAddress(new byte[] {127, 0, 0, 2});
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket socket = Sockets.dial(
                        new InetAddress[] {refusing, server.getInetAddress()}, server.getLocalPort(), 30_000)) {
            assertThat(socket.getInetAddress()).isEqualTo(server.getInetAddress());
            assertThat(socket.getKeepAlive()).isTrue();
            assertThat(socket.getOption(ExtendedSocketOptions.TCP_KEEPIDLE)).isEqualTo(30);
            assertThat(socket.getOption(ExtendedSocketOptions.TCP_KEEPINTERVAL)).isEqualTo(30);
            assertThatThrownBy(() -> Sockets.dial(new InetAddress[] {refusing}, server.getLocalPort(), 30_000))
                    .isInstanceOf(ConnectException.class);
        }
    }
}
