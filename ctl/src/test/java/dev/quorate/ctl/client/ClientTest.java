/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.error.StatusCode;
import dev.quorate.api.inbound.Auth;
import dev.quorate.client.RemoteSettings.Credentials;
import dev.quorate.ctl.channel.Certificates;
import dev.quorate.ctl.channel.ChannelFactory;
import dev.quorate.ctl.io.SystemTimer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClientTest {
    private static final int SETTINGS = 4;
    private static final int HEADERS = 1;
    private static final int END_OF_STREAM_AND_HEADERS = 5;

    private static byte[] frame(int type, int flags, int stream, byte[] payload) {
        return ByteBuffer.allocate(9 + payload.length)
                .putInt(payload.length << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload)
                .array();
    }

    /** Headers of a response that consists of the status "not found" only, without compression. */
    private static byte[] notFound() {
        ByteArrayOutputStream headers = new ByteArrayOutputStream();
        headers.write(0x88); // :status 200
        for (String text : List.of("\0grpc-status", "5")) {
            int literal = text.charAt(0) == 0 ? 1 : 0;
            headers.writeBytes(new byte[literal]);
            headers.write(text.length() - literal);
            headers.writeBytes(text.substring(literal).getBytes(StandardCharsets.US_ASCII));
        }
        return headers.toByteArray();
    }

    /** A server that refuses the certificate of a client with TLS 1.3 closes the connection after the handshake. */
    @Test
    void connectsAgainIfTheServerClosesTheConnectionBeforeItsSettings() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
            server.setSoTimeout(60_000);
            CompletableFuture<Integer> refused =
                    CompletableFuture.supplyAsync(() -> serve(server), task -> new Thread(task).start());

            List<String> warnings = new ArrayList<>();
            ClientSettings settings = new ClientSettings(
                    List.of("127.0.0.1:" + server.getLocalPort()),
                    new ChannelFactory(new SystemTimer(), Certificates.NONE, 0, 0, 0, 1000, 1000),
                    new Credentials("", "", ""),
                    0);
            try (Client client = Client.create(settings, warnings::add)) {
                assertThatThrownBy(() -> client.auth(Auth::enable))
                        .isInstanceOfSatisfying(
                                EtcdException.class, e -> assertThat(e.code()).isEqualTo(StatusCode.NOT_FOUND));
            }
            assertThat(refused.join()).isEqualTo(2);
            assertThat(warnings).singleElement().asString().contains("error reading server preface: EOF");
        }
    }

    @Test
    void omitsSecretsFromTheTextOfCredentials() {
        assertThat(new Credentials("root", "password", "token")).hasToString("Credentials[user=root]");
    }

    /** Closes two connections, and answers on the third one. */
    private static int serve(ServerSocket server) {
        int refused = 0;
        try {
            for (; refused < 2; refused++) {
                server.accept().close();
            }
            try (Socket socket = server.accept()) {
                socket.setSoTimeout(60_000);
                socket.getOutputStream().write(frame(SETTINGS, 0, 0, new byte[0]));
                byte[] received = new byte[0];
                while (!new String(received, StandardCharsets.ISO_8859_1).contains("AuthEnable")) {
                    received = join(received, socket.getInputStream().readNBytes(1));
                }
                socket.getOutputStream().write(frame(HEADERS, END_OF_STREAM_AND_HEADERS, 1, notFound()));
                socket.getInputStream().readAllBytes();
            }
            return refused;
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static byte[] join(byte[] first, byte[] second) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        all.writeBytes(first);
        all.writeBytes(second);
        return all.toByteArray();
    }
}
