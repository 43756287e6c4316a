/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.client.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.discovery.ServiceEndpoint;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs against a DNS server that knows one name. */
@Timeout(60)
class SrvLookupTest {
    private static final String NAME = "_etcd-client._tcp.etcd.svc";
    private static final String KNOWN = NAME + ".cluster.test";
    private static final int HEADER_BYTES = 12;

    private final List<String> asked = new CopyOnWriteArrayList<>();
    private DatagramSocket server;

    @BeforeEach
    void start() throws IOException {
        server = new DatagramSocket(0, InetAddress.getLoopbackAddress());
        new Thread(this::serve, "dns").start();
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private List<ServiceEndpoint> lookUp(String configuration, String name) throws IOException {
        return new SrvLookup(configuration, "dns://127.0.0.1:" + server.getLocalPort()).endpoints(name, "http");
    }

    @Test
    void triesTheSearchDomainsFirstForANameWithFewDots() throws IOException {
        assertThat(lookUp(
                        "domain old.test\nsearch a.test . cluster.test. z.test # note\noptions rotate ndots:5\n", NAME))
                .containsExactly(new ServiceEndpoint("http", "m", 2379, 1, 2));
        assertThat(asked.stream().distinct()).containsExactly(NAME + ".a.test", KNOWN);
    }

    @Test
    void triesTheNameItselfFirstByDefault() throws IOException {
        assertThat(lookUp("domain cluster.test", NAME)).hasSize(1);
        assertThat(asked.stream().distinct()).containsExactly(NAME, KNOWN);
    }

    @Test
    void doesNotSearchForANameThatEndsWithADot() {
        assertThatThrownBy(() -> lookUp("search cluster.test", NAME + "."))
                .hasMessage("lookup " + NAME + ".: no such host");
        assertThat(asked).containsOnly(NAME);
    }

    private void serve() {
        try {
            while (true) {
                DatagramPacket packet = new DatagramPacket(new byte[512], 512);
                server.receive(packet);
                packet.setLength(respond(packet.getData()));
                server.send(packet);
            }
        } catch (IOException e) {
            server.close(); // the test has ended, or fails without answers
        }
    }

    /** Turns a query into its response, and returns the length. */
    private int respond(byte[] message) {
        StringJoiner name = new StringJoiner(".");
        int end = HEADER_BYTES;
        for (; message[end] != 0; end += message[end] + 1) {
            name.add(new String(message, end + 1, message[end], StandardCharsets.US_ASCII));
        }
        asked.add(name.toString());
        boolean known = name.toString().equals(KNOWN);
        ByteBuffer out = ByteBuffer.wrap(message).position(end + 5); // behind the question
        out.putChar(2, (char) (known ? 0x8580 : 0x8583)).putChar(6, (char) (known ? 1 : 0));
        if (known) {
            // name of the question, SRV, IN, time to live, length, priority, weight, port
            for (int field : new int[] {0xC000 | HEADER_BYTES, 33, 1, 0, 60, 9, 1, 2, 2379}) {
                out.putChar((char) field);
            }
            out.put(new byte[] {1, 'm', 0});
        }
        return out.position();
    }
}
