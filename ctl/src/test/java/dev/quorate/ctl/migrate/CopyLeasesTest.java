/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.client.RemoteSettings.Credentials;
import dev.quorate.ctl.channel.Certificates;
import dev.quorate.ctl.channel.ChannelFactory;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ClientSettings;
import dev.quorate.ctl.io.SystemTimer;
import dev.quorate.migrate.live.LiveTarget.Put;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CopyLeasesTest {
    private static final int LEASES = 20;
    private static final int PREFACE_BYTES = 24;
    private static final int SETTINGS = 4;
    private static final int HEADERS = 1;
    private static final int END_OF_STREAM_AND_HEADERS = 5;

    private static final int DATA = 0;
    private static final int END_OF_HEADERS = 4;

    /** ":status 200" from the static table, and the content type with an indexed name. */
    private static final byte[] START = "\210\017\020\020application/grpc".getBytes(StandardCharsets.ISO_8859_1);

    private static final byte[] EMPTY_MESSAGE = new byte[5];
    private static final byte[] OK = "\000\013grpc-status\0010".getBytes(StandardCharsets.ISO_8859_1);

    @Test
    void sendsAllRequestsBeforeItWaitsForAResponse() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            server.setSoTimeout(60_000);
            CompletableFuture<Void> served = CompletableFuture.runAsync(
                    () -> answerAfterTheLastRequest(server), task -> new Thread(task).start());
            ClientSettings settings = new ClientSettings(
                    List.of("127.0.0.1:" + server.getLocalPort()),
                    new ChannelFactory(new SystemTimer(), Certificates.NONE, 0, 0, 0, 1000, 1000),
                    new Credentials("", "", ""),
                    0);
            List<Put> puts = Collections.nCopies(LEASES, new Put(Bytes.utf8("/key"), Bytes.EMPTY, 60));
            try (Client client = Client.create(settings, warning -> {})) {
                assertThat(new CopyLeases(1).grant(client, puts))
                        .hasSize(LEASES)
                        .doesNotHaveDuplicates();
            }
            served.join();
        }
    }

    private static void answerAfterTheLastRequest(ServerSocket server) {
        try (Socket socket = server.accept()) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(frame(SETTINGS, 0, 0, new byte[0]));
            DataInputStream in = new DataInputStream(socket.getInputStream());
            in.skipNBytes(PREFACE_BYTES);
            List<Integer> streams = new ArrayList<>();
            while (streams.size() < LEASES) {
                int lengthAndType = in.readInt();
                in.skipNBytes(1); // flags
                int stream = in.readInt();
                in.skipNBytes(lengthAndType >>> 8);
                if ((lengthAndType & 0xFF) == HEADERS) {
                    streams.add(stream);
                }
            }
            for (int stream : streams) {
                socket.getOutputStream().write(frame(HEADERS, END_OF_HEADERS, stream, START));
                socket.getOutputStream().write(frame(DATA, 0, stream, EMPTY_MESSAGE));
                socket.getOutputStream().write(frame(HEADERS, END_OF_STREAM_AND_HEADERS, stream, OK));
            }
            in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte[] frame(int type, int flags, int stream, byte[] payload) {
        return ByteBuffer.allocate(9 + payload.length)
                .putInt(payload.length << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload)
                .array();
    }
}
