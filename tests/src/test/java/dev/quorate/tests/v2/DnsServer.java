/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v2;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** DNS server that knows the SRV records of one name. */
final class DnsServer implements AutoCloseable {
    private static final int HEADER_BYTES = 12;
    private static final int SRV = 33;
    private static final int INTERNET = 1;
    private static final int ANSWER = 0x8580;
    private static final int UNKNOWN_NAME = 0x8583;

    private final DatagramSocket socket;
    private final byte[] name;
    private final String target;
    private final List<Integer> ports;

    private DnsServer(DatagramSocket socket, String name, String target, List<Integer> ports) throws IOException {
        this.socket = socket;
        this.name = encode(name);
        this.target = target;
        this.ports = ports;
    }

    static DnsServer start(String name, String target, List<Integer> ports) throws IOException {
        DatagramSocket socket = new DatagramSocket(0, InetAddress.getLoopbackAddress());
        DnsServer server = new DnsServer(socket, name, target, ports);
        Thread thread = new Thread(server::serve, "dns");
        thread.setDaemon(true);
        thread.start();
        return server;
    }

    int port() {
        return socket.getLocalPort();
    }

    private void serve() {
        byte[] buffer = new byte[512];
        try {
            while (true) {
                DatagramPacket request = new DatagramPacket(buffer, buffer.length);
                socket.receive(request);
                byte[] response = respond(Arrays.copyOf(buffer, request.getLength()));
                socket.send(new DatagramPacket(response, response.length, request.getSocketAddress()));
            }
        } catch (IOException e) {
            socket.close(); // the test has ended, or fails without answers
        }
    }

    private byte[] respond(byte[] request) throws IOException {
        int end = HEADER_BYTES;
        while (request[end] != 0) {
            end += request[end] + 1;
        }
        boolean known = Arrays.equals(name, Arrays.copyOfRange(request, HEADER_BYTES, end + 1));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.write(request, 0, 2);
        out.writeShort(known ? ANSWER : UNKNOWN_NAME);
        out.writeShort(1);
        out.writeShort(known ? ports.size() : 0);
        out.writeInt(0);
        out.write(request, HEADER_BYTES, end + 5 - HEADER_BYTES); // the question
        for (int port : known ? ports : List.<Integer>of()) {
            byte[] encoded = encode(target);
            out.writeShort(0xC000 | HEADER_BYTES); // the name of the question
            out.writeShort(SRV);
            out.writeShort(INTERNET);
            out.writeInt(60);
            out.writeShort(6 + encoded.length);
            out.writeInt(0); // priority and weight
            out.writeShort(port);
            out.write(encoded);
        }
        return bytes.toByteArray();
    }

    private static byte[] encode(String name) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (String label : name.split("\\.")) {
            bytes.write(label.length());
            bytes.write(label.getBytes(StandardCharsets.US_ASCII));
        }
        bytes.write(0);
        return bytes.toByteArray();
    }

    @Override
    public void close() {
        socket.close();
    }
}
